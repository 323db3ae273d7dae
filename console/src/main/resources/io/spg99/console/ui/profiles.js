// The profiles L1 to L5, with the CPU and memory that they have on this platform.

import { get } from '../api/api.js';
import { count, size } from './format.js';
import { update } from './ui.js';
import { t } from './words.js';

export const PROFILES = ['L1', 'L2', 'L3', 'L4', 'L5'];

/** @type {{name: string, cpus: number, memory_bytes: number}[]} */
let sizes = [];

export async function loadProfiles() {
  // After a failure, the names are shown alone.
  ({ items: sizes } = await get('/v2/profiles').catch(() => ({ items: [] })));
  update();
}

/** @param {string} name @returns {string} like "0.5 CPU, 512 MiB"; empty if that is not known */
export function profileSize(name) {
  const found = sizes.find((one) => one.name === name);
  if (!found) {
    return '';
  }
  return t('profile_size', { cpus: count(found.cpus), memory: size(found.memory_bytes) });
}

/** @param {string} name @returns {string} like "L1 (0.5 CPU, 512 MiB)" */
export function profileText(name) {
  const resources = profileSize(name);
  return resources ? `${name} (${resources})` : name;
}
