/**
 * verify: the programs that try to break Keelson. They ship with it.
 *
 * - judge/: checks recorded histories.
 * - workloads/: the clients whose calls are recorded.
 * - sim/: whole clusters on virtual time, from a seed.
 * - chaos/: real processes and machines under faults.
 *
 * Nothing that serves may import it.
 */
export { runSim } from './sim/program.ts'
