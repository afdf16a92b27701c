/**
 * raft/core: pure, deterministic consensus (Ongaro's thesis, with etcd-io/raft's refinements).
 *
 * Events go in as calls, and effects come out as one `Ready`. Nothing waits, reads a clock or does
 * I/O. The core guarantees election safety, log matching, leader completeness, state-machine
 * safety, a commit index that never falls, and that no message acknowledges data that is not
 * durable. It imports only base, throws on a peer's message only if that proves the local log lost,
 * and never lets Map order decide what is sent.
 *
 * `node.ts` is the state, `step.ts` dispatches messages and ticks by role, and `ready.ts` collects
 * effects. Differences from etcd-io/raft: a candidate requests votes only once its term and own
 * vote are durable (`campaign.ts`), and a removed leader transfers leadership before it steps down
 * (`transfer.ts`).
 */
export { changeConf } from './conf-change.ts'
export { LostLogError } from './lost-log-error.ts'
export { createRaft } from './raft.ts'
export * from './types.ts'
