/**
 * embed: a member inside the user's program, and the entry point of `keelson/embed`.
 *
 * The files here run on the program's thread, and load no part of the server. `thread/` runs in a
 * worker thread, with the settings and the start-up code of `keelson server`.
 *
 * It must never change the process: no signal handler, flag of V8, variable or output. A fault of
 * the member ends only its thread.
 */
/// <reference types="node" preserve="true" />
export { embed, type EmbeddedMember, type EmbeddedStore } from './embed.ts'
export { EmbedError, type EmbedErrorCode } from './error.ts'
export type { EmbedFlags, EmbedLog, EmbedOptions, EmbedTlsFiles } from './options.ts'
