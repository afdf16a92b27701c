import { isUpRunning, ownClusters } from '../machines/find-cluster/index.ts'
import type { HealthFinding } from '../base/health/finding.ts'

/** Only the view of health has these. */
const OWN_FLAG = /^(--data-dir(=.*)?|--help|-h)$/s
/** The command with nothing but flags that both have. */
const PLAIN = /^( ?(status|--strict|(-w ?|-o ?|--output[= ])(simple|table|json)))+$/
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
  if (cluster === undefined) return (await unfinishedTakeover()) !== undefined
  if (cluster.kind !== 'up') return true
  // Beside the directory of a stopped `up`, the user means what serves etcd's port.
  return isUpRunning(cluster.dir)
}

/** Until a takeover ends, the machine may run neither its old cluster nor Keelson. */
export async function unfinishedTakeover(): Promise<HealthFinding | undefined> {
  const { judgeUnfinished, readJournal } = await import('../machines/takeover/journal.ts')
  // Only root may read the journal.
  const journal = await readJournal().catch(() => undefined)
  return journal && judgeUnfinished(journal)
}
