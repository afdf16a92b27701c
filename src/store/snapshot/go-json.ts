import type { ConfState, Member } from '../../proto/generated/messages.ts'

const encoder = new TextEncoder()

/** A member in etcd's JSON form. Its id is a number too large for `JSON.stringify`. */
export function memberJson({ ID, clientURLs, isLearner, name, peerURLs }: Member): Uint8Array {
  const rest = {
    peerURLs,
    ...(isLearner ? { isLearner } : {}),
    ...(name === '' ? {} : { name }),
    ...(clientURLs.length === 0 ? {} : { clientURLs }),
  }
  return encoder.encode(`{"id":${ID},${JSON.stringify(rest).slice(1)}`)
}

/** Raft's configuration as etcd keeps it. */
export function confStateJson(conf: ConfState): Uint8Array {
  const lists = [
    ['voters', conf.voters],
    ['learners', conf.learners],
    ['voters_outgoing', conf.votersOutgoing],
    ['learners_next', conf.learnersNext],
  ] as const
  const given = lists.filter(([, ids]) => ids.length > 0)
  const fields = given.map(([name, ids]) => `"${name}":[${ids.join()}]`)
  return encoder.encode(`{${[...fields, `"auto_leave":${conf.autoLeave}`].join()}}`)
}
