import type { Member, ResponseHeader } from '../../../proto/index.ts'
import { goObject, type GoJsonObject, type GoJsonValue } from './go-json.ts'
import { headerFields, idText, type CtlResponseView } from './view.ts'

interface CtlMembersResponse {
  readonly header: ResponseHeader | undefined
  readonly members: readonly Member[]
  /** The member that was added. */
  readonly member?: Member | undefined
}

/** The JSON of a membership response. With `hex`, IDs are hexadecimal strings. */
export function membersJson(answer: CtlMembersResponse, hex: boolean): GoJsonValue {
  const { header, member, members } = answer
  const one = hex ? hexMember : (each: Member) => goObject('etcdserverpb.Member', each)
  const shown = hex
    ? hexHeader
    : (each: ResponseHeader) => goObject('etcdserverpb.ResponseHeader', each)
  return {
    header: header && shown(header),
    member: member && one(member),
    members: members.length === 0 && !hex ? undefined : members.map(one),
  }
}

function hexHeader({ clusterId, memberId, revision, raftTerm }: ResponseHeader): GoJsonObject {
  return {
    cluster_id: clusterId.toString(16),
    member_id: memberId.toString(16),
    revision: revision || undefined,
    raft_term: raftTerm || undefined,
  }
}

function hexMember(member: Member): GoJsonObject {
  const { ID: _, ...rest } = goObject('etcdserverpb.Member', member)
  return { ID: member.ID.toString(16), ...rest }
}

/** The view of `member list`. */
export function memberListView(
  answer: CtlMembersResponse,
  hex: boolean,
): Omit<CtlResponseView, 'protobuf'> {
  const rows = answer.members.map(({ ID, name, peerURLs, clientURLs, isLearner }) => [
    ID.toString(16),
    name === '' ? 'unstarted' : 'started',
    name,
    peerURLs.join(','),
    clientURLs.join(','),
    String(isLearner),
  ])
  return {
    simple: () => rows.map((row) => row.join(', ')),
    table: () => ({
      head: ['ID', 'Status', 'Name', 'Peer Addrs', 'Client Addrs', 'Is Learner'],
      rows,
    }),
    fields: () => [
      ...headerFields(answer.header, hex),
      ...answer.members.flatMap((member) => memberFields(member, hex)),
    ],
    json: () => membersJson(answer, hex),
  }
}

function memberFields(member: Member, hex: boolean): string[] {
  const { ID, name, peerURLs, clientURLs, isLearner } = member
  return [
    `"ID" : ${idText(ID, hex)}`,
    `"Name" : "${name}"`,
    ...peerURLs.map((url) => `"PeerURL" : "${url}"`),
    ...clientURLs.map((url) => `"ClientURL" : "${url}"`),
    `"IsLearner" : ${isLearner}`,
    '',
  ]
}
