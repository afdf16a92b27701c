// Asks the members of the store how they are doing.
import { errorText } from '../../base/index.ts'
import {
  ClientError,
  unlessUnimplemented,
  type Client,
  type MemberInfo,
  type WireCallOptions,
} from '../../client/index.ts'
import { method } from '../../proto/index.ts'
import { notChecked, verdictsOf, type HealthFinding } from './finding.ts'
import { JUDGED_LOAD_SECONDS, judgeLoad } from './load.ts'
import { askMember, hasQuorum } from './members.ts'
import { judgeMembers, judgeQuorum, type MemberStatusResult } from './quorum.ts'

const reportMethod = method('keelson.load.Load', 'Report')
const LOAD_UNCHECKED = 'The load of the store was not checked.'

/** The verdicts on the members, their quorum and their load. */
export interface EtcdClusterHealth {
  readonly findings: readonly HealthFinding[]
  /** The member of this host comes first. */
  readonly members: readonly MemberStatusResult[]
  /** `unknown` if that member does not answer. */
  readonly quorum: 'held' | 'lost' | 'unknown'
}

/** `own` is the endpoint of a member on this host. */
export async function checkStore(
  store: Client,
  own: string,
  isMachine: boolean,
): Promise<EtcdClusterHealth> {
  let known: readonly MemberInfo[]
  try {
    known = await store.members({ serializable: true })
  } catch (error) {
    return withoutStore(own, error)
  }
  const [members, isHeld, ofLoad = []] = await Promise.all([
    Promise.all(known.map((member) => askMember(store, member))),
    hasQuorum(store),
    checkLoad(store),
  ])
  const rank = ({ endpoint }: MemberStatusResult): number => Number(endpoint !== own)
  members.sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name))
  const findings = [...judgeMembers(members), judgeQuorum(members, isHeld, isMachine), ...ofLoad]
  return { findings, members, quorum: isHeld ? 'held' : 'lost' }
}

/** Why the store is slow. Undefined for etcd and older releases, which do not count their load. */
export async function checkLoad(
  store: Client,
  options: WireCallOptions = {},
  storeFlags: readonly string[] = [],
): Promise<HealthFinding[] | undefined> {
  return store
    .call(reportMethod, { seconds: JUDGED_LOAD_SECONDS }, { ...options, kind: 'read' })
    .catch(unlessUnimplemented)
    .then(
      (load) => load && judgeLoad(load, storeFlags),
      (error: unknown) => [notChecked('load', errorText(error), LOAD_UNCHECKED)],
    )
}

function withoutStore(endpoint: string, cause: unknown): EtcdClusterHealth {
  const { failure } = verdictsOf('members')
  const error = errorText(cause)
  const finding =
    cause instanceof ClientError && cause.code === 'refused'
      ? failure(
          'StoreRefuses',
          `The store refuses to list its members: ${error}`,
          'run keelson status --cluster --user NAME',
        )
      : failure(
          'MemberSilent',
          `The member of this host does not answer at ${endpoint}.`,
          `start the member, or read its log; if it is a systemd service, run journalctl -u keelson`,
        )
  const members = [{ name: '', endpoint, isLearner: false, error }]
  return { findings: [finding], members, quorum: 'unknown' }
}
