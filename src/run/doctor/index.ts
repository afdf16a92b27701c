/**
 * doctor: checks whether this host can run nodes, and how a machine that has joined is doing.
 *
 * Each file gathers the facts of one check, and judges them in a pure function. A check never
 * changes the host, and fails only for what would certainly not work. It is imported file by file,
 * so that `keelson up` loads only its own checks.
 */
export type { Finding } from './finding.ts'
