/**
 * Benchmarks Keelson and etcd on this machine under the same load: `npm run bench`.
 *
 * `cases.ts` lists the cases with their targets ("marks"), and `load/` holds the load generators.
 * `go/` holds the cases of etcd's own `benchmark` tool.
 * `cluster/` compares control planes of Keelson's and Kubernetes' parts.
 * `api/` compares the cost of their requests.
 * `pods/` does the same with real nodes. `scale/` measures a large cluster of simulated nodes.
 * `neighbours.ts` measures a quiet client beside floods, with the Go clients of the twin runs.
 * `paired/` repeats a comparison, also with earlier commits, and gives its ratios intervals.
 * `measure/` measures Keelson alone: `npm run measure`. `tests/` tests the benchmark itself.
 * The servers are started by the tests' harness, `test/harness/`.
 *
 * Servers are real processes with synced disks and production defaults, started with the same
 * flags. They are measured alternately, so that ratios hold even on a noisy machine. The
 * generator's CPU time is not counted as the server's, and every skipped or failed case is
 * reported.
 */
export { title, type Case, type Measure } from './case.ts'
export { CASES } from './cases.ts'
export { compare, type BenchResult } from './compare.ts'
export { probeSyncs } from './disk-syncs.ts'
export { closedLoop, openLoop } from './load/pace.ts'
