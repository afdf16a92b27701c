import type { Commands } from './read-help.ts'

/** Written by `node test/record.ts released`. */
export const RELEASED_FILE = 'test/e2e/promises/released.json'

/** The names that one import path exports. */
export interface Exported {
  readonly values: readonly string[]
  /** Types and values. */
  readonly all: readonly string[]
}

/** All that the last release offers to programs and scripts. */
export interface Released {
  readonly commands: Commands
  readonly npmScripts: readonly string[]
  readonly clusterScripts: readonly string[]
  readonly importPaths: readonly string[]
  readonly exports: Readonly<Record<string, Exported>>
}
