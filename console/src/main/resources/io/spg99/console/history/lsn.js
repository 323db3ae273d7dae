// Computes with positions in the WAL.

/** Returns how many bytes of WAL `to` is beyond `from`. @param {string} from @param {string} to */
export function lsnDistance(from, to) {
  const position = (/** @type {string} */ lsn) => lsn.split('/').reduce((sum, half) => (sum << 32n) + BigInt(`0x${half}`), 0n);
  return Number(position(to) - position(from));
}
