import { textOrEmpty } from '../../os/index.ts'
import { CONFIG_FILE, MACHINE_DIR } from './machine.ts'
import { configOf, UNIT_FILE } from './life/unit.ts'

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
