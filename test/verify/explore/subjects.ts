// What a scope is about. The search counts the steps that show each subject, so that a scope cannot
// pass because it never gets there.
import { isVoter } from '../../../src/store/raft/core/conf-state.ts'
import { NOBODY, type Message, type ReadState } from '../../../src/store/raft/core/index.ts'
import { lastIndex, termAt } from '../../../src/store/raft/core/log.ts'
import type { Member } from '../../store/raft/core/raft-world.ts'
import { renderConf } from '../../store/raft/core/render.ts'

/** One step of one member. */
interface ObservedStep {
  readonly before: Member
  readonly after: Member
  readonly received: Message | undefined
  readonly sent: readonly Message[]
  readonly answers: readonly ReadState[]
}

type Subject = (step: ObservedStep) => boolean

const count = (messages: readonly Message[], type: Message['type']): number =>
  messages.filter((message) => message.type === type).length
const isElected: Subject = ({ before, after }) =>
  before.node.role !== 'leader' && after.node.role === 'leader'
const commits: Subject = ({ before, after }) => after.node.log.committed > before.node.log.committed

/** In the order of "Differences from etcd-io/raft" in docs/architecture/raft.md. */
export const DIFFERENCES = {
  'a vote request waits for the disk': ({ after }) =>
    after.writes.some(({ replies }) => count(replies, 'vote') > 0),
  'an unsure vote is counted': ({ before, received }) =>
    before.node.role === 'candidate' && received?.type === 'voteReply' && received.unsure === true,
  'a commit index is learned in an election': (step) =>
    step.received !== undefined && 'commitTerm' in step.received && commits(step),
  'a campaign is repeated early': ({ before: { node }, after, sent }) =>
    node.electionTimeout < node.config.electionTicks &&
    node.role !== 'follower' &&
    after.node.ticks > node.ticks &&
    count(sent, 'preVote') > 0,
  'a follower gives up a leader that is gone': ({ before, after: { node, lives } }) =>
    before.node.leader !== NOBODY &&
    node.leader === NOBODY &&
    node.role === 'follower' &&
    node.electionTimeout < node.config.electionTicks &&
    lives === before.lives,
  'a removed leader transfers leadership': ({ after: { node }, sent }) =>
    !isVoter(node.conf, node.id) && count(sent, 'timeoutNow') > 0,
  'a restart finds a commit index that was not saved': ({ before, after }) =>
    after.lives > before.lives && before.disk.hardState.commit < before.node.log.committed,
  'an append commits without a reply': (step) =>
    step.received?.type === 'append' && step.received.quiet && commits(step),
  'one append carries several proposals': ({ before, sent }) =>
    before.slowLoop &&
    sent.some(
      (message) =>
        message.type === 'append' &&
        message.entries.filter(({ data }) => data.length > 0).length > 1,
    ),
  'a read asks only the fastest majority': ({ before, after: { node }, sent }) =>
    before.node.reads.asked === undefined &&
    node.reads.asked !== undefined &&
    count(sent, 'heartbeat') < node.conf.voters.length - 1,
  "a follower's read is answered at once": ({ received, sent }) =>
    received?.type === 'readIndex' && count(sent, 'readIndexReply') > 0,
  'a read index from before a restart is ignored': ({ after, received, answers }) =>
    received?.type === 'readIndexReply' &&
    after.lives > 1 &&
    after.node.reads.forwarded.length > 0 &&
    answers.length === 0,
  "a crash forgets a snapshot's configuration": ({ before, after }) =>
    after.lives > before.lives &&
    before.node.log.snapshot !== undefined &&
    renderConf(before.node.log.snapshot.conf) !== renderConf(after.node.conf),
  'a lone voter holds a read until its first commit': ({ after: { node } }) =>
    node.conf.voters.length === 1 && !node.termCommitted && node.reads.waiting.length > 0,
  'a lease keeps a follower in its term': ({ before: { node }, after, received }) =>
    node.config.readMode === 'lease' &&
    received?.type === 'preVoteReply' &&
    received.reject &&
    received.term > after.node.term,
  'a leader keeps probing after a reply that only tells the term': ({
    after: { node },
    received,
  }) =>
    node.role === 'leader' &&
    received?.type === 'appendReply' &&
    received.term === node.term &&
    received.index === 0 &&
    node.progress.get(received.from)?.state === 'probe',
} satisfies Record<string, Subject>

export const SUBJECTS = {
  ...DIFFERENCES,
  'a leader is elected': isElected,
  'a leader commits': (step) => step.after.node.role === 'leader' && commits(step),
  'a leader steps down': ({ before, after }) =>
    before.node.role === 'leader' && after.node.role !== 'leader' && after.lives === before.lives,
  'an entry is replaced': ({ before, after }) => {
    const index = lastIndex(before.node.log)
    const isKept = termAt(after.node.log, index) === termAt(before.node.log, index)
    return after.lives === before.lives && after.node.log.committed < index && !isKept
  },
  'a read is answered': ({ answers }) => answers.length > 0,
  'a lease answers a read': ({ after, received, answers }) =>
    after.node.config.readMode === 'lease' && received === undefined && answers.length > 0,
  'a learner becomes a voter': ({ before, after }) =>
    before.conf.learners.some((id) => isVoter(after.conf, id)),
  'an added member is elected': (step) =>
    isElected(step) && Number(step.after.id) > foundersOf(step.after),
  'a joint configuration is left': ({ before, after }) =>
    before.conf.votersOutgoing.length > after.conf.votersOutgoing.length,
  'a snapshot becomes durable': ({ before, after }) =>
    before.node.log.snapshot !== undefined && after.applied === before.node.log.snapshot.index,
  'an old entry is applied while a snapshot is written': ({ before, after }) =>
    after.node.log.snapshot !== undefined && after.applied === before.applied + 1,
  'a transferee campaigns': ({ after, received }) =>
    received?.type === 'timeoutNow' && after.node.role === 'candidate',
} satisfies Record<string, Subject>

export type SubjectName = keyof typeof SUBJECTS

/** Each founder has one entry of term 1. */
function foundersOf({ disk }: Member): number {
  return disk.entries(1, disk.lastIndex() + 1, Infinity).filter(({ term }) => term === 1).length
}
