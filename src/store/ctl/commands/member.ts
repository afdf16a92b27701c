import { errorText, sleep } from '../../../base/index.ts'
import { UNHEALTHY } from '../../../client/index.ts'
import {
  method,
  type Encodable,
  type Member,
  type MemberAddResponse,
  type MessageTypes,
  type Method,
  type ResponseHeader,
} from '../../../proto/index.ts'
import { command, commandGroup, type CtlCommand } from '../command.ts'
import { badArguments, onlyArgument } from '../ctl-error.ts'
import { callFailure } from '../failure.ts'
import { bool, text } from '../args/flags.ts'
import { CONSISTENCY, isSerializable } from './get.ts'
import { quote } from '../output/go-text.ts'
import { readMember } from '../args/lease-id.ts'
import { memberListView, membersJson } from '../output/member-view.ts'
import { readPeerUrls } from '../args/peer-urls.ts'
import type { CommandContext } from '../command-context.ts'
import { wireView } from '../output/view.ts'

const addMethod = method('etcdserverpb.Cluster', 'MemberAdd')
const removeMethod = method('etcdserverpb.Cluster', 'MemberRemove')
const updateMethod = method('etcdserverpb.Cluster', 'MemberUpdate')
const listMethod = method('etcdserverpb.Cluster', 'MemberList')
const promoteMethod = method('etcdserverpb.Cluster', 'MemberPromote')
const statusMethod = method('etcdserverpb.Maintenance', 'Status')

/** A member that does not respond within this time is considered stopped. */
const ANSWER_MS = 2_000
/** Twice the time that a member must be connected before the leader counts it as healthy. */
const STEADYING_MS = 10_000
const AGAIN_MS = 500

/** The store learns a name only when the member starts, so the addition itself is valid. */
const UNUSABLE_NAME =
  'Warning: a member whose name has a comma or an equals sign cannot start. ' +
  'Choose another name in ETCD_NAME and ETCD_INITIAL_CLUSTER.\n'

const addCommand = command('add', {
  usage: '<memberName> [options]',
  about: 'Adds a member into the cluster',
  flags: {
    learner: bool('indicates if the new member is raft learner'),
    peerUrls: text('comma separated peer URLs for the new member.'),
  },
  run: async ({ args, flags, ctl }) => {
    const [name] = args
    if (name === undefined) throw badArguments('member name not provided')
    if (args.length > 1) {
      const urls = args.filter((arg) => /^http/i.test(arg))
      const hints = urls.map((url) => `, did you mean --peer-urls=${url}`)
      throw badArguments(`too many arguments${hints.join('')}`)
    }
    if (flags.peerUrls === '') throw badArguments('member peer urls not provided')
    const request = { peerURLs: readPeerUrls(flags.peerUrls), isLearner: flags.learner }
    if (/[,=]/.test(name)) ctl.io.warn(UNUSABLE_NAME)
    const reply = await ctl.call(addMethod, request)
    await showMembers(
      ctl,
      'etcdserverpb.MemberAddResponse',
      reply,
      addedLines(reply, name, flags.peerUrls),
    )
  },
})

/**
 * Not in etcdctl. Removes a member that lost its disk and adds it again. The new ID has cast no
 * votes and acknowledged no entries, so it can safely start empty.
 */
const rejoinCommand = command('rejoin', {
  usage: '<memberName|memberID>',
  about: 'Re-adds a member that lost its data, with the same name and peer URLs',
  run: async ({ args, ctl }) => {
    const [given, ...more] = args
    if (given === undefined || more.length > 0) throw badArguments('member name not provided')
    const { members } = await ctl.call(listMethod, { linearizable: true }, { kind: 'read' })
    const member = members.find(({ ID, name }) => name === given || ID.toString(16) === given)
    if (member === undefined) throw badArguments(noMemberText(given, members))
    await refuseRunning(ctl, member)
    const { ID, isLearner, name, peerURLs } = member
    await changeWhenHealthy(ctl, removeMethod, { ID })
    const urls = peerURLs.join(',')
    const reply = await changeWhenHealthy(
      ctl,
      addMethod,
      { peerURLs, isLearner },
      (text) =>
        `${text}: the member was removed; add it with member add ${name} --peer-urls=${urls}`,
    )
    await showMembers(ctl, 'etcdserverpb.MemberAddResponse', reply, [
      `Member ${padded(ID)} was removed and re-added as ${padded(reply.member?.ID ?? 0n)}`,
      'Start it with its old flags and empty data and WAL directories; the leader sends the data.',
    ])
  },
})

/** A member has no name until it starts, so the missing one may have rejoined already. */
function noMemberText(given: string, members: readonly Member[]): string {
  const unstarted = members
    .filter(({ name }) => name === '')
    .map(({ ID, peerURLs }) => `${ID.toString(16)} at ${peerURLs.join(',')}`)
  if (unstarted.length === 0) return `there is no member ${given}`
  return (
    `there is no member ${given}; these members have not started yet and have no name: ` +
    `${unstarted.join(' and ')}. If ${given} is one of them, start it`
  )
}

/**
 * Makes a membership change, retrying while the leader reports an unhealthy cluster, as it does for
 * some seconds after any member starts. That refusal changes nothing, so a retry is safe.
 * `--command-timeout` applies to each call and extends the wait; its default alone is too short.
 */
async function changeWhenHealthy<Req, Res>(
  ctl: CommandContext,
  change: Method<Req, Res>,
  request: Encodable<Req>,
  says?: (text: string) => string,
): Promise<Res> {
  const client = await ctl.client()
  const { clock } = ctl.deps
  const waitMs = STEADYING_MS + ctl.globals.commandTimeout
  const end = clock.now() + waitMs
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await client.call(change, request)
    } catch (error) {
      if (errorText(error) !== UNHEALTHY || clock.now() >= end)
        throw callFailure(error, 'failed', says)
    }
    if (isFirst) {
      const why = 'which is normal just after a member starts'
      ctl.io.warn(`${UNHEALTHY}, ${why}: retrying for up to ${waitMs / 1000} s\n`)
    }
    await sleep(clock, AGAIN_MS)
  }
}

/** Refuses a running member: it still has its data, and removal would stop it permanently. */
async function refuseRunning(ctl: CommandContext, { ID, clientURLs, name }: Member): Promise<void> {
  const { client, urlOf } = await ctl.connection()
  const isRunning = async (url: string): Promise<boolean> => {
    const ways = { endpoint: urlOf(url), kind: 'read', timeoutMs: ANSWER_MS } as const
    // No response is the expected case, so the error is not reported.
    const reply = await client.call(statusMethod, {}, ways).catch(() => undefined)
    return reply?.header?.memberId === ID
  }
  const answers = await Promise.all(clientURLs.map(isRunning))
  if (answers.includes(true)) throw badArguments(`member ${name} is running: stop it first`)
}

/** The confirmation, and the variables with which to start the new member. */
function addedLines(reply: MemberAddResponse, name: string, peerUrls: string): string[] {
  const { member, members, header } = reply
  const cluster = members.flatMap((each) => {
    const known = each.ID === member?.ID ? name : each.name
    return each.peerURLs.map((url) => `${known}=${url}`)
  })
  const kind = member?.isLearner === true ? 'as learner ' : ''
  return [
    `Member ${padded(member?.ID ?? 0n)} added ${kind}to cluster ${padded(header?.clusterId ?? 0n)}`,
    '',
    `ETCD_NAME=${quote(name)}`,
    `ETCD_INITIAL_CLUSTER=${quote(cluster.join(','))}`,
    `ETCD_INITIAL_ADVERTISE_PEER_URLS=${quote(peerUrls)}`,
    'ETCD_INITIAL_CLUSTER_STATE="existing"',
  ]
}

function padded(id: bigint): string {
  return id.toString(16).padStart(16)
}

type MemberResponseTypeName =
  | 'etcdserverpb.MemberAddResponse'
  | 'etcdserverpb.MemberRemoveResponse'
  | 'etcdserverpb.MemberUpdateResponse'
  | 'etcdserverpb.MemberPromoteResponse'

/** Prints the response to a membership change. `lines` is the simple format. */
function showMembers<N extends MemberResponseTypeName>(
  ctl: CommandContext,
  name: N,
  reply: MessageTypes[N],
  lines: readonly string[],
): Promise<void> {
  return ctl.show({
    simple: () => lines,
    json: () => membersJson(reply, ctl.globals.hex),
    protobuf: wireView(name, reply).protobuf,
  })
}

/** `Member ID DONE CLUSTER`. */
function changedLine(id: bigint, done: string, header: ResponseHeader | undefined): string {
  return `Member ${padded(id)} ${done} cluster ${padded(header?.clusterId ?? 0n)}`
}

function readOne(args: readonly string[]): bigint {
  return readMember(onlyArgument(args, 'member ID is not provided'))
}

const removeCommand = command('remove', {
  usage: '<memberID>',
  about: 'Removes a member from the cluster',
  run: async ({ args, ctl }) => {
    const ID = readOne(args)
    const reply = await ctl.call(removeMethod, { ID })
    await showMembers(ctl, 'etcdserverpb.MemberRemoveResponse', reply, [
      changedLine(ID, 'removed from', reply.header),
    ])
  },
})

const updateCommand = command('update', {
  usage: '<memberID> [options]',
  about: 'Updates a member in the cluster',
  flags: { peerUrls: text('comma separated peer URLs for the updated member.') },
  run: async ({ args, flags, ctl }) => {
    const ID = readOne(args)
    if (flags.peerUrls === '') throw badArguments('member peer urls not provided')
    const reply = await ctl.call(updateMethod, { ID, peerURLs: readPeerUrls(flags.peerUrls) })
    await showMembers(ctl, 'etcdserverpb.MemberUpdateResponse', reply, [
      changedLine(ID, 'updated in', reply.header),
    ])
  },
})

const promoteCommand = command('promote', {
  usage: '<memberID>',
  about: 'Promotes a non-voting member in the cluster',
  run: async ({ args, ctl }) => {
    const ID = readOne(args)
    const reply = await ctl.call(promoteMethod, { ID })
    await showMembers(ctl, 'etcdserverpb.MemberPromoteResponse', reply, [
      changedLine(ID, 'promoted in', reply.header),
    ])
  },
})

const listCommand = command('list', {
  about: 'Lists all members in the cluster',
  flags: { consistency: CONSISTENCY },
  run: async ({ flags, ctl }) => {
    const linearizable = !isSerializable(flags.consistency)
    const reply = await ctl.call(listMethod, { linearizable }, { kind: 'read' })
    await ctl.show({
      ...memberListView(reply, ctl.globals.hex),
      protobuf: wireView('etcdserverpb.MemberListResponse', reply).protobuf,
    })
  },
})

/** `member`: lists and changes the cluster's members. */
export const memberCommand: CtlCommand = commandGroup(
  'member',
  'Lists, adds, removes, updates or promotes members',
  [addCommand, removeCommand, updateCommand, listCommand, promoteCommand, rejoinCommand],
)
