import { accessSync, constants, existsSync, mkdirSync } from 'node:fs'
import { resolve } from 'node:path'
import { InvalidArgumentError, type CommanderError } from 'commander'
import { errorText } from '../../base/index.ts'
import { etcd } from '../bench/index.ts'

const EXIT_USAGE = 2

/** What was not understood ends with 2: status 1 is a run that found something. */
export function exitOnUsage({ exitCode }: CommanderError): never {
  process.exit(exitCode === 0 ? 0 : EXIT_USAGE)
}

/** The path of an etcd that runs here: what is none is found out before anything is started. */
export function etcdProgram(path: string): string {
  if (etcd(path) !== undefined) return path
  throw new InvalidArgumentError('no etcd runs there')
}

/** The `main.js` of the build of Keelson in a directory. */
export function keelsonBuild(dir: string): string {
  const program = resolve(dir, 'dist/src/cli/main.js')
  if (existsSync(program)) return program
  throw new InvalidArgumentError(`there is no ${program}: build it first`)
}

/** Makes the folder where there is none. What is wrong with it; undefined when it can be used. */
export function refuseFolder(path: string): string | undefined {
  try {
    mkdirSync(path, { recursive: true })
    accessSync(path, constants.W_OK)
    return undefined
  } catch (error) {
    return errorText(error)
  }
}
