// What `keelson recover` does besides, if its directory is that of a machine.
import { hostOfUrl } from '../../../base/index.ts'
import { reach } from '../../status/joined.ts'
import {
  continueAlone,
  ownerOf,
  type RecoveryCandidateDir,
} from '../../../store/process/recover.ts'
import { readMemberRecord, writeMemberRecord } from '../../layout/machine-dir.ts'
import { PORTS } from '../../layout/machine.ts'
import { cloneCause } from '../../clones/stand-back.ts'

/** Another member of a store. */
export interface OtherStoreMemberHost {
  readonly name: string
  readonly host: string
}

/** Makes the machine's member the only one, and resolves with what the operator does next. */
export async function recoverMachine({
  dir: chosen,
  survivor,
}: RecoveryCandidateDir): Promise<readonly string[]> {
  const dir = ownerOf(chosen)
  const clone = cloneCause(dir)
  if (clone !== undefined) throw clone
  const record = await readMemberRecord(dir)
  const others = otherMembers(survivor)
  const running = await findRunning(others)
  if (running !== undefined) {
    const problem = `the member ${running.name} still runs at ${running.host}`
    const advice = 'if the quorum is lost permanently, stop Keelson there first'
    throw new Error(`nothing was changed: ${problem}; ${advice}`)
  }
  await continueAlone(chosen)
  // It would wait for ever for the lost members to promote it.
  if (record?.isLearner) await writeMemberRecord(dir, { ...record, isLearner: false })
  const names = others.map(({ name }) => name).join(', ')
  return [
    `done: this member is now the only one in the cluster${names && `, without ${names}`}`,
    `start the machine of ${dir} as before: systemctl start keelson`,
    record?.isVoteOnly
      ? 'this vote-only machine has no API server, so next run keelson backup --to PLACE ' +
        '--keys here, and keelson restore machine PLACE on a new machine'
      : 'then run keelson machine remove NAME --force for each lost node, and join new members',
    'if others may read the lost disks, run keelson certificate rotate',
    'never start the former members with their data: together they would be a second cluster',
  ]
}

/** The other members that a stopped member's store names. */
export function otherMembers({
  members,
  memberId,
}: RecoveryCandidateDir['survivor']): readonly OtherStoreMemberHost[] {
  return members
    .filter(({ ID }) => ID !== memberId)
    .map(({ name, peerURLs: [url = ''] }) => ({
      name: name || hostOfUrl(url),
      host: hostOfUrl(url),
    }))
}

/** Members that run may still have a quorum, and the cluster would split. */
export async function findRunning(
  peers: readonly OtherStoreMemberHost[],
): Promise<OtherStoreMemberHost | undefined> {
  const facts = await Promise.all(
    peers.map(({ host }) => reach({ what: 'store peer', host, port: PORTS.peer })),
  )
  return peers.find((_, at) => facts[at]?.outcome === 'open')
}
