import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { textOrEmpty } from '../../os/index.ts'
import { CONFIG_FILE, MACHINE_DIR } from '../settings/machine-paths.ts'
import { configOf, UNIT_FILE } from './unit.ts'
import { UP_MARK } from '../../store/process/enclosing-dirs.ts'

/** The default data directory of `keelson up`. */
export const UP_DIR = 'data'

/** Where that directory has the administrator's kubeconfig and the API's keys. */
export const UP_FILES = { kubeconfig: 'kubeconfig', keys: 'object-keys' } as const

/** For a command that serves both: the directory of `up`, unless only a machine's exists. */
export async function upOrInstalledDir(): Promise<string> {
  if (existsSync(join(UP_DIR, UP_MARK))) return UP_DIR
  const installed = await installedDir()
  return existsSync(installed) ? installed : UP_DIR
}

/** The data directory of this host's machine, by the config file of its service. */
export async function installedDir(): Promise<string> {
  const config = configOf(textOrEmpty(UNIT_FILE)) ?? CONFIG_FILE
  // Only root may read the file, and the YAML library is loaded only for it.
  if (textOrEmpty(config) === '') return MACHINE_DIR
  const [{ readMachineConfig }, { CONFIG_KEYS }] = await Promise.all([
    import('../settings/machine-config.ts'),
    import('../settings/machine.ts'),
  ])
  return (await readMachineConfig(config, CONFIG_KEYS))?.['data-dir']?.at(-1) ?? MACHINE_DIR
}
