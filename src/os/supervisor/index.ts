/**
 * supervisor: how a process starts, stops and restarts its parts.
 *
 * A process is a list of components under a `Supervisor`. `keepRunning` restarts what has ended,
 * and `LiveValue` what has new settings. The other files end a process, and tune
 * V8.
 */
export { keepRunning } from './keep-running.ts'
export { LiveValue } from './live-value.ts'
export { close, Supervisor, task, type SupervisedComponent } from './supervisor.ts'
