// What `keelson recover` does besides, if its directory is that of a machine.
import { hostOfUrl } from '../../../base/index.ts'
import { reach } from '../../doctor/joined.ts'
import { continueAlone, type Candidate } from '../../member/recover.ts'
import { readMemberRecord, writeMemberRecord } from '../machine-dir.ts'
import { PORTS } from '../machine.ts'
import { cloneCause } from '../clones/stand-back.ts'

/** Makes the machine's member the only one, and resolves with what the operator does next. */
export async function recoverMachine({ dir, survivor }: Candidate): Promise<readonly string[]> {
  const clone = cloneCause(dir)
  if (clone !== undefined) throw clone
  const record = await readMemberRecord(dir)
  const others = survivor.members
    .filter(({ ID }) => ID !== survivor.memberId)
    .map(({ name, peerURLs: [url = ''] }) => ({
      name: name || hostOfUrl(url),
      host: hostOfUrl(url),
    }))
  await Promise.all(others.map(assertStopped))
  await continueAlone(dir)
  // It would wait for ever for the lost members to promote it.
  if (record?.isLearner) await writeMemberRecord(dir, { ...record, isLearner: false })
  const names = others.map(({ name }) => name).join(', ')
  return [
    `done: it is the only member now${names && `, without ${names}`}`,
    `start the machine of ${dir} as before: systemctl start keelson`,
    record?.isVoteOnly
      ? 'it has no API server, so then run keelson backup --to PLACE --keys here, ' +
        'and keelson restore machine PLACE on a new machine'
      : 'then run keelson machine remove NAME --force for each lost node, and join new members',
    'if others may read the lost disks, run keelson certificate rotate',
    'never start the former members with their data: together they would be a second cluster',
  ]
}

/** The others may still have a quorum, and the cluster would split. */
async function assertStopped({ name, host }: Record<'name' | 'host', string>): Promise<void> {
  const { outcome } = await reach({ what: 'store peer', host, port: PORTS.peer })
  if (outcome !== 'open') return
  const advice = 'if the quorum is lost for good, stop Keelson there first'
  throw new Error(`nothing was changed: the member ${name} still runs at ${host}; ${advice}`)
}
