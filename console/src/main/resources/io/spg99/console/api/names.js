// The names of new tenants, databases and previews.

/** This is the API's rule. A form checks it before anything is sent. */
export const NAME = '[A-Za-z_][A-Za-z0-9_$\\-]{0,62}';

/**
 * `isPreview` recognizes a preview by this name.
 *
 * @param {string} parent
 * @returns {string} a name of at most 63 characters
 */
export function previewName(parent) {
  const [random] = crypto.getRandomValues(new Uint16Array(1));
  return `${parent.slice(0, 50)}_preview_${random.toString(16).padStart(4, '0')}`;
}
