// Bugs that the search must find, each in one scope. They show that the scopes and rules can fail.
import { MUTANTS } from '../mutants/mutants.ts'
import type { Patch } from '../mutants/patch.ts'
import type { DIFFERENCES } from './subjects.ts'

export interface PlantedBug {
  /** What it does wrong: "a member that ...". */
  readonly name: string
  readonly patch: Patch
  readonly scope: string
  /** The difference from etcd-io/raft whose guard it removes. */
  readonly difference?: keyof typeof DIFFERENCES
}

/** One of the simulator's mutants. */
function mutant(name: string, scope: string, difference?: PlantedBug['difference']): PlantedBug {
  const known = MUTANTS.find((each) => each.name === name)
  if (known === undefined) throw new Error(`no mutant is named '${name}'`)
  return { name, patch: known.patch, scope, ...(difference && { difference }) }
}

function patch(file: string, find: string, instead: string): Patch {
  return { file: `store/raft/core/${file}`, find, instead }
}

const OF_DIFFERENCES: readonly PlantedBug[] = [
  {
    name: 'asks for votes before the disk has its term',
    patch: patch('campaign', 'node.promises.push(voteRequest', 'node.outbox.push(voteRequest'),
    scope: 'slow-disks',
    difference: 'a vote request waits for the disk',
  },
  mutant(
    'votes on the strength of a log that has lost its end',
    'lost-end',
    'an unsure vote is counted',
  ),
  mutant(
    'counts its own vote though its log has lost its end',
    'lost-end',
    'an unsure vote is counted',
  ),
  {
    name: 'stays in its term though its log has lost its end',
    patch: patch('node', 'node.cutTerm > 0 ? node.cutTerm + 1 : node.term', 'node.term'),
    scope: 'lost-end',
    difference: 'an unsure vote is counted',
  },
  mutant(
    'takes the word of others for what its own log has committed',
    'rival-entries',
    'a commit index is learned in an election',
  ),
  {
    name: 'gives up a leader that is reported gone and holds a lease',
    patch: patch('campaign', "|| readMode === 'lease'", ''),
    scope: 'lease',
    difference: 'a follower gives up a leader that is gone',
  },
  {
    name: 'counts itself for a read after it has been removed',
    patch: patch(
      'read-index',
      'const confirmed = quorumValue(node.conf,',
      `const alone = { ...node.conf, voters: [node.id] }
      const confirmed = quorumValue(isActive(node) ? node.conf : alone,`,
    ),
    scope: 'removed-leader',
    difference: 'a removed leader transfers leadership',
  },
  {
    name: 'keeps its lease after it has told a successor to campaign',
    patch: patch('transfer', 'node.reads.leaseBroken = true', ''),
    scope: 'lease',
    difference: 'a removed leader transfers leadership',
  },
  {
    name: 'does not save its commit index with the next entries',
    patch: patch('ready', 'entriesOrSnapshotDue(node) && commit !== node.saved.commit', 'false'),
    scope: 'two-removals',
    difference: 'a restart finds a commit index that was not saved',
  },
  {
    name: 'starts with the saved commit index though it has applied more',
    patch: patch(
      'log',
      'Math.max(start.hardState.commit, start.applied)',
      'start.hardState.commit',
    ),
    scope: 'snapshot',
    difference: 'a restart finds a commit index that was not saved',
  },
  {
    name: "takes the fastest members' answers to the last heartbeat for a new read",
    patch: patch(
      'read-index',
      'const round = node.reads.round + 1',
      'const round = node.reads.round',
    ),
    scope: 'reads',
    difference: 'a read asks only the fastest majority',
  },
  {
    name: "answers a learner's read at once",
    patch: patch('read-index', '&& isMajority(node, [from])', ''),
    scope: 'learner-reads',
    difference: "a follower's read is answered at once",
  },
  {
    name: "answers a follower's read at once before its first commit",
    patch: patch('read-index', '[from]) && node.termCommitted', '[from])'),
    scope: 'reads',
    difference: "a follower's read is answered at once",
  },
  {
    name: 'uses the same read ids after a restart',
    patch: patch('reads', 'random.below(2 ** 32) * WIRE_IDS_A_LIFE + 1', '1'),
    scope: 'late-reads',
    difference: 'a read index from before a restart is ignored',
  },
  {
    name: "takes a snapshot's configuration before the disk has it",
    patch: patch(
      'follower',
      'restoreLog(log, snapshot)',
      'restoreLog(log, snapshot); node.conf = snapshot.conf',
    ),
    scope: 'snapshot-race',
    difference: "a crash forgets a snapshot's configuration",
  },
  mutant(
    'answers reads before it knows what was committed',
    'lone-voter',
    'a lone voter holds a read until its first commit',
  ),
  {
    name: 'is elected by a majority of unsure votes',
    patch: patch(
      'quorum',
      "const granted = count('granted')",
      "const granted = count('granted') + count('unsure')",
    ),
    scope: 'power-cut',
    difference: 'an unsure vote is counted',
  },
  {
    name: 'is sure of a log whose last entry is from the term of the cut',
    patch: patch('node', 'lastTerm(log) <= cutTerm', 'lastTerm(log) < cutTerm'),
    scope: 'lost-end',
    difference: 'an unsure vote is counted',
  },
  {
    name: 'leaves the term of a lease for a late reply',
    patch: patch('step', 'if (isReply && keepsLease(node))', 'if (false)'),
    scope: 'lease-rivals',
    difference: 'a lease keeps a follower in its term',
  },
]

const OF_RAFT: readonly PlantedBug[] = [
  mutant('commits what one voter has', 'elections'),
  mutant('commits entries of earlier terms by counting', 'old-entries'),
  mutant('commits with half of an even number', 'two-members'),
  mutant('is elected by half of an even number', 'two-members'),
  mutant('votes for every candidate of a term', 'elections'),
  mutant('votes for logs that lack entries', 'elections'),
  mutant('tells its vote before the disk has it', 'slow-disks'),
  mutant('forgets its vote in a restart', 'elections'),
  mutant('counts a refusal as a vote', 'elections'),
  mutant('acknowledges entries before the disk has them', 'slow-disks'),
  mutant('acknowledges by a write whose entries were replaced', 'overwrites'),
  mutant('applies what its own disk does not have', 'overwrites'),
  mutant('tells followers to commit what they may not have', 'overwrites'),
  mutant('answers reads without asking whether it still leads', 'reads'),
  mutant('takes a membership change while another is under way', 'inherited-change'),
  {
    name: 'votes right after a restart, though a lease may count on it',
    patch: patch('step', '(confirmed || hasLeader(node))', 'hasLeader(node)'),
    scope: 'lease-restart',
  },
  {
    name: 'never lets its lease expire',
    patch: patch(
      'read-index',
      'node.time - node.reads.confirmedTick < electionTicks - 2',
      'node.reads.confirmedTick > -Infinity',
    ),
    scope: 'lease-expiry',
  },
  {
    name: 'commits with one half of a joint configuration',
    patch: patch('quorum', 'return isJoint(conf) ?', 'return false ?'),
    scope: 'joint-commit',
  },
  {
    name: 'campaigns before it has applied a committed membership change',
    patch: patch('campaign', '|| confUnapplied(node)', ''),
    scope: 'two-removals',
  },
]

export const PLANTED_BUGS: readonly PlantedBug[] = [...OF_DIFFERENCES, ...OF_RAFT]
