import { join } from 'node:path'
import { UsageError } from '../../../base/index.ts'
import { LOCAL_DRIVER, POOL_DIR } from '../../../kube/addons/local-volumes/names.ts'
import { failoverDeps } from '../../../machines/agent/api-servers.ts'
import { checkedFlags } from '../../../machines/agent/checked-flags.ts'
import {
  defaultAddress,
  defaultName,
  givenKeys,
  prepareMachine,
} from '../../../machines/agent/host.ts'
import { runNode } from '../../../machines/agent/run-agent.ts'
import { NodeCertificates } from '../../../machines/certificates/node-certificates.ts'
import type { MachineRecord } from '../../../machines/layout/machine.ts'
import { NO_SETTINGS } from '../../../machines/settings/cluster-values.ts'
import type { AgentSettings } from '../../../kube/settings/node.ts'
import { RUNTIME_SETTINGS } from '../../../kube/settings/runtime.ts'
import { readSettings } from '../../../base/settings/setting.ts'

/**
 * Runs the machine in `dir` as a node of `keelson up`, until SIGINT or SIGTERM. It follows neither
 * settings nor rotations in the store: those could only come from a backup of other machines.
 */
export async function runUpAgent(dir: string, given: AgentSettings): Promise<void> {
  const { upServer, upKeysDir } = given
  if (upServer === undefined) throw new UsageError('--up-machine-dir needs --up-server')
  // A pool on the host's own btrfs would turn its quotas on.
  const { volumePool = join(given.rootDir, 'plugins', LOCAL_DRIVER, `${POOL_DIR}.img`) } = given
  const machine: MachineRecord = {
    dir,
    name: given.name ?? defaultName(),
    ip: given.nodeIp?.[0] ?? defaultAddress(),
    flags: { ...readSettings(RUNTIME_SETTINGS, {}), ...checkedFlags({ ...given, volumePool }) },
    containerdDir: undefined,
    member: undefined,
    settings: NO_SETTINGS,
  }
  const certificates = await NodeCertificates.open(machine)
  const serving = certificates.serving(await givenKeys(given))
  await prepareMachine(machine.flags)
  const access = certificates.access(upServer)
  const deps = failoverDeps(access, machine.flags.rootDir)
  await Promise.all([
    certificates.keep(deps, upKeysDir),
    runNode(deps, { ...machine, ...serving, access, sharesHost: true }),
  ])
}
