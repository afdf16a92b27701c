import { BACKUP_SETTINGS } from '../../store/settings/backups.ts'
import { CONTROL_PLANE_SETTINGS } from '../../kube/settings/control-plane.ts'
import { HISTORY_SETTINGS } from '../../kube/settings/history.ts'
import { between, directory, named, oneOf, toggle } from '../../base/settings/kinds.ts'
import { K3S_FILE_SETTINGS } from '../../kube/settings/like.ts'
import { AGENT_SETTINGS } from '../../kube/settings/node.ts'
import {
  argumentsOf,
  declare,
  readSettings,
  without,
  type ParsedSettings,
} from '../../base/settings/setting.ts'
import type { RestorePointChoice } from '../../machines/settings/restore-point.ts'

/** The largest cluster that Kubernetes supports. */
export const NODES_MAX = 5000

const flags = declare<readonly string[]>({
  form: '<flag>',
  parse: (given, earlier = []) => [...earlier, ...forAgent(given)],
})

/** The flags of `keelson up`. It chooses the addresses and files that it leaves out. */
export const UP_SETTINGS = {
  'data-dir': directory('data', 'directory for data, logs and cluster.json'),
  members: between(1, 9)('3', 'number of members, from 1 to 9'),
  json: toggle('false', 'use free ports, and print one line of JSON once the cluster serves'),
  objects: toggle('true', { help: '', off: 'do not serve the Kubernetes API' }),
  console: toggle('true', { help: '', off: 'do not serve the web console' }),
  nodes: between(0, NODES_MAX)(
    undefined,
    'number of Kubernetes nodes; 0 for none (default: as many real nodes as in the last run, or 1)',
  ),
  runtime: oneOf(
    'auto',
    'containerd',
    'simulated',
  )('auto', 'what runs the pods; auto is containerd if this user can run it'),
  offline: toggle(
    'false',
    "block the pods' traffic to outside networks, and pull no images from outside registries",
  ),
  'pod-network': oneOf('routes', 'vxlan')('routes', 'how pods reach the pods of other nodes'),
  'agent-flag': flags(
    undefined,
    'a flag for each keelson agent, as --agent-flag=--label=a=b; may be repeated',
  ),
  ...without(
    CONTROL_PLANE_SETTINGS,
    'advertise-object-address',
    'audit-log-path',
    'listen-object-urls',
    'object-egress-socket',
    'object-keys-dir',
  ),
  addons: { ...CONTROL_PLANE_SETTINGS.addons, default: '*' },
  ...K3S_FILE_SETTINGS,
  ...HISTORY_SETTINGS,
  ...BACKUP_SETTINGS,
  restore: named('<backup>')(undefined, {
    help:
      'start from this backup file, or from the newest backup in this folder; ' +
      'either may be an s3:// URL',
    group: 'Backups:',
  }),
}

export type UpSettings = ParsedSettings<typeof UP_SETTINGS> & RestorePointChoice

/** Refuses a bad value now, since the agents start much later, and in another working directory. */
function forAgent(flag: string): readonly string[] {
  const [, name = '', value = ''] = /^--([^=]+)=(.*)$/s.exec(flag) ?? []
  if (!Object.hasOwn(AGENT_SETTINGS, name)) return [flag]
  const given = { [name]: [value] }
  readSettings(AGENT_SETTINGS, given)
  return argumentsOf(AGENT_SETTINGS, given)
}
