import { campaign, handleGone } from './campaign.ts'
import { noteApplied } from './handout.ts'
import { leaveJointIfDue } from './leader.ts'
import { createNode, type RaftNode } from './node.ts'
import { propose } from './proposals.ts'
import { requestRead } from './read-index.ts'
import { handlePersisted, readyDue, takeReady } from './ready.ts'
import { applyConf } from './reconfigure.ts'
import { handleSnapshotReport, handleUnreachable } from './replication.ts'
import { statusOf } from './status.ts'
import { hears, step, tick } from './step.ts'
import { startTransfer } from './transfer.ts'
import type { RaftLogReader, Raft, RaftConfig, RaftStartState } from './types.ts'

/**
 * Creates one member's Raft from the state on its disk. A new cluster starts with a log of
 * committed `conf` entries in term 1, one per voter. A joining member starts with an empty log.
 */
export function createRaft(config: RaftConfig, log: RaftLogReader, start: RaftStartState): Raft {
  return raftOf(createNode(config, log, start))
}

/** The calls on a member's state. The exhaustive search makes them on copies of that state. */
export function raftOf(node: RaftNode): Raft {
  return {
    tick: () => tick(node),
    passed: (ticks) => {
      node.time = Math.max(node.time, ticks)
    },
    step: (message) => step(node, message),
    propose: (proposals) => propose(node, proposals),
    readIndex: (readId) => requestRead(node, readId),
    campaign: () => campaign(node, false),
    transferLeader: (to) => {
      if (node.role === 'leader') startTransfer(node, to)
    },
    hasReady: () => readyDue(node),
    ready: () => takeReady(node),
    persisted: (write) => handlePersisted(node, write),
    applied: (index) => {
      if (noteApplied(node.handout, index)) leaveJointIfDue(node)
    },
    applyConf: (change) => applyConf(node, change),
    reportUnreachable: (id) => handleUnreachable(node, id),
    reportGone: (id) => handleGone(node, id),
    reportSnapshot: (id, ok) => handleSnapshotReport(node, id, ok),
    hears: (id) => hears(node, id),
    leaderTerm: () => (node.role === 'leader' ? node.term : undefined),
    status: () => statusOf(node),
  }
}
