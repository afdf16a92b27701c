/**
 * The variable that names the offset file of `shifted-clock.ts`. It is declared here because that
 * module must not be imported: a copy in the bundle would shift the clock twice.
 */
export const CLOCK_FILE = 'KEELSON_CLOCK_FILE'
