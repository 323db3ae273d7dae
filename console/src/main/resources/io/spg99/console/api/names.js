// The API's rule for the name of a tenant or a database. A form checks it before anything is sent.

export const NAME = '[A-Za-z_][A-Za-z0-9_$\\-]{0,62}';
