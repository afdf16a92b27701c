import { join } from 'node:path'
import { findProgram } from '../../../os/index.ts'

const CNI_DIRS = ['/opt/cni/bin', '/usr/lib/cni', '/usr/libexec/cni']
const CNI_PLUGINS = ['bridge', 'host-local', 'loopback', 'portmap']

/** The folder of the standard CNI plugins. `CNI_PATH` replaces the usual places. */
export function findCniPlugins(): string | undefined {
  const dirs = process.env['CNI_PATH']?.split(':') ?? CNI_DIRS
  return dirs.find((dir) => CNI_PLUGINS.every((plugin) => findProgram(join(dir, plugin))))
}
