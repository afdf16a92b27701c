import type { Addon } from './addon.ts'

/** All add-ons that `--addons` can choose. */
export const ADDONS: readonly Addon[] = []
