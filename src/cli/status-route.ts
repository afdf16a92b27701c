import { isUpRunning, ownClusters } from '../admin/target/index.ts'

/** Only the view of health has these. */
const OWN_FLAG = /^(--data-dir(=.*)?|--strict|--help|-h)$/s
/** The command with nothing but an output format that both have. */
const PLAIN = /^( ?(status|(-w ?|-o ?|--output[= ])(simple|table|json)))+$/
const CTL_VARIABLE = /^(ETCDCTL|KEELSON)_(ENDPOINTS|DISCOVERY|USER|CA|CERT|AUTH|WRITE_OUT)/

/**
 * Whether a line of `keelson status` asks for the health of this host's cluster. The command began
 * as one of ctl, and stays that for a user who aims it with etcdctl's flags or variables.
 */
export async function asksForHealth(args: readonly string[]): Promise<boolean> {
  if (args.some((arg) => OWN_FLAG.test(arg))) return true
  const isAimed = Object.keys(process.env).some((name) => CTL_VARIABLE.test(name))
  if (isAimed || !PLAIN.test(args.join(' '))) return false
  const cluster = (await ownClusters()).at(-1)
  if (cluster?.kind !== 'up') return cluster !== undefined
  // Beside the directory of a stopped `up`, the user means what serves etcd's port.
  return isUpRunning(cluster.dir)
}
