import type { Addon } from './addon.ts'
import { cloudProviderAddon } from './cloud-provider/addon.ts'
import { csi } from './csi/addon.ts'
import { metrics } from './metrics/addon.ts'

/** All add-ons that `--addons` can choose. */
export const ADDONS: readonly Addon[] = [cloudProviderAddon, csi, metrics]
