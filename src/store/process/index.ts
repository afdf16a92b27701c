/**
 * process: a member as a list of components, which a supervisor starts, restarts and stops.
 *
 * It is imported file by file, so that a process loads only what it runs. It parses no command
 * line. `local-cluster/` runs members as child processes, and `failpoints/` crashes one for tests.
 */
export type { MemberComponentInputs } from './components.ts'
