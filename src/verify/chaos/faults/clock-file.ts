/**
 * The variable that names the file of `shifted-clock.ts`. Apart from that, which nobody may import:
 * a copy of it in the bundle would shift the clock a second time.
 */
export const CLOCK_FILE = 'KEELSON_CLOCK_FILE'
