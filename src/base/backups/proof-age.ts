/** An older proof says little about the backups of today. The alerts use the same limit. */
export const PROOF_AGE_MS_MAX: number = 14 * 86_400_000
