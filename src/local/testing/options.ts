import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { inspect } from 'node:util'
import type { TestClusterSettings } from './protocol/index.ts'

/** Options of `startCluster`. */
export interface ClusterOptions {
  /** The number of store members, from 1 to 9. Default: 1. With 3, one may fail. */
  readonly members?: number | undefined
  /** The number of simulated nodes. Default: 1, or 0 without controllers. */
  readonly nodes?: number | undefined
  /** With false, neither the controllers nor the scheduler run, as in envtest. Default: true. */
  readonly controllers?: boolean | undefined
  /** Folders or files whose CustomResourceDefinitions are installed. */
  readonly crds?: string | URL | readonly (string | URL)[] | undefined
  /** Keeps the data and the keys in this folder, for the next start. Default: in memory. */
  readonly dataDir?: string | URL | undefined
  /** Prints the cluster's warnings and errors on stderr. */
  readonly verbose?: boolean | undefined
}

const NAMES = ['members', 'nodes', 'controllers', 'crds', 'dataDir', 'verbose']
const MEMBERS = [1, 9] as const
const NODES = [0, 5000] as const

/** Checks the options and fills in the defaults. Throws a TypeError that names the option. */
export function settingsOf(options: ClusterOptions): TestClusterSettings {
  const unknown = Object.keys(options).find((name) => !NAMES.includes(name))
  if (unknown !== undefined) {
    throw new TypeError(`there is no option ${unknown}; the options are ${NAMES.join(', ')}`)
  }
  const { members = 1, controllers = true, crds = [], dataDir, verbose = false } = options
  const { nodes = controllers ? 1 : 0 } = options
  return {
    members: count('members', members, MEMBERS),
    controllers: flag('controllers', controllers),
    nodes: count('nodes', nodes, NODES),
    crds: [crds].flat().map((path) => absolutePath('crds', path)),
    dataDir: dataDir === undefined ? undefined : absolutePath('dataDir', dataDir),
    verbose: flag('verbose', verbose),
  }
}

/** Resolves a path or a `file:` URL here, because the cluster has another working directory. */
export function absolutePath(name: string, path: unknown): string {
  if (path instanceof URL && path.protocol === 'file:') return fileURLToPath(path)
  if (typeof path === 'string' && path !== '') return resolve(path)
  throw refusal(name, 'a path or a file: URL', path instanceof URL ? path.href : path)
}

function count(name: string, value: number, [least, most]: readonly [number, number]): number {
  if (Number.isInteger(value) && value >= least && value <= most) return value
  throw refusal(name, `a whole number from ${least} to ${most}`, value)
}

function flag(name: string, value: unknown): boolean {
  if (typeof value === 'boolean') return value
  throw refusal(name, 'true or false', value)
}

function refusal(name: string, wanted: string, given: unknown): TypeError {
  return new TypeError(`${name} must be ${wanted}, not ${inspect(given)}`)
}
