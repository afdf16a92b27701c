import { errorText, parseRecord, passwordText } from '../../../../base/index.ts'
import {
  findProgram,
  ProgramError,
  runProgram,
  type RunProgramOptions,
  dropOomProtection,
} from '../../../../os/index.ts'
import { newestOf, parseVersion, versionText } from '../../../api/objects/volume-version.ts'
import type { VolumeVersion } from '../../../api/objects/volume-version.ts'
import { whileAnswering } from './answering.ts'
import type { ResticRepositoryAccess } from './orders.ts'

/** The folder in each snapshot that holds the volume's files. */
export const DATA = 'data'
/** The variables that say how this machine reaches a server. */
const PASSED_ON = /^(https?_proxy|no_proxy|SSL_CERT_(FILE|DIR)|TMPDIR|PATH)$/i

/** How restic reports data that is missing from a repository, or whose bytes have changed. */
const DAMAGE = [
  /ciphertext|invalid data|wrong hash|too short|damaged|contains errors/i,
  /not found in (repo|index)|does not exist|no such file/i,
]

/** A snapshot of one volume in a repository. */
export interface ResticVolumeSnapshot {
  readonly id: string
  readonly volume: string
  readonly backup: string
  /** `NAMESPACE/NAME`; empty if it had none. */
  readonly claim: string
  /** The volumes that were copied at the same instant. Each has a snapshot of its own. */
  readonly group: readonly string[]
  /** The instant that the files show, in Unix milliseconds. */
  readonly time: number
  /** An agent of Keelson 0.4 saves none of the following. */
  readonly version?: VolumeVersion | undefined
  readonly capacityBytes?: number | undefined
  readonly storageClass?: string | undefined
  /** The size of the files, without their holes. */
  readonly bytes?: number | undefined
  /** The volumes from which this one was restored. An agent of Keelson 0.5 saves none. */
  readonly ancestors?: readonly string[] | undefined
  /** Why its last proof has failed. The repository does not say, so {@link listSaved} sets none. */
  readonly damage?: string | undefined
}

/** Why a password of other bytes cannot be that of a repository. */
export const NEEDS_TEXT = 'saved volumes need a password that is text; save its file as UTF-8'

/** No key of a repository fits the password. */
export class WrongPassword extends Error {}

interface ResticOptions extends Omit<RunProgramOptions, 'env' | 'needsPipe'> {
  /** A command that ends by executing the words after it. */
  readonly launcher?: readonly string[]
}

/** Runs restic on a repository. Secrets go by its environment, which other users cannot read. */
export function restic(
  { url, via = url, password, keyId, s3, probe, cacheDir }: ResticRepositoryAccess,
  args: readonly string[],
  { launcher = [], ...options }: ResticOptions = {},
): Promise<string> {
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => PASSED_ON.test(name))),
    RESTIC_REPOSITORY: via,
    RESTIC_PASSWORD: passwordText(password),
    RESTIC_KEY_HINT: keyId,
    ...(s3 && {
      AWS_DEFAULT_REGION: s3.region,
      AWS_ACCESS_KEY_ID: s3.accessKeyId,
      AWS_SECRET_ACCESS_KEY: s3.secretAccessKey,
      AWS_SESSION_TOKEN: s3.sessionToken,
    }),
  }
  // Node's error for such a variable would quote it.
  if (env.RESTIC_PASSWORD.includes('\0')) return Promise.reject(new Error(NEEDS_TEXT))
  const cache = cacheDir ? [`--cache-dir=${cacheDir}`, '--cleanup-cache'] : ['--no-cache']
  const command = [...launcher, findProgram('restic') ?? 'restic', ...cache, '--quiet', ...args]
  const run = (signal?: AbortSignal): Promise<string> =>
    runProgram(command, { ...options, env, signal, onSpawn: dropOomProtection })
  return (probe ? whileAnswering(probe, options.signal, run) : run(options.signal))
    .catch((cause: unknown) => {
      const text = errorText(cause).replace(/^\S+ failed:/, 'restic failed:')
      throw launcher.length > 0 && cause instanceof ProgramError ? new ProgramError(text) : cause
    })
    .catch(inPlainText)
    .catch((cause: unknown) => {
      throw withCause(url, cause)
    })
}

/** Whether a failure of restic is the fault of the repository's files. */
export function isDamage(error: unknown): boolean {
  return DAMAGE.some((pattern) => pattern.test(errorText(error)))
}

function withCause(url: string, cause: unknown): unknown {
  const text = errorText(cause)
  if (text.includes('wrong password')) {
    const advice = 'the password must be the one with which the volumes were saved'
    return new WrongPassword(`wrong password for ${url}; ${advice}`, { cause })
  }
  if (!/config or key .* is damaged/.test(text)) return cause
  return new Error(
    `the file "config" or a key file of the repository ${url} is damaged, ` +
      'so the repository cannot be opened',
    { cause },
  )
}

/** With `--json`, restic prints its errors as JSON too. */
function inPlainText(cause: unknown): never {
  const message = parseRecord(/\{.*\}$/.exec(errorText(cause))?.[0] ?? '')?.['message']
  throw typeof message === 'string' ? new Error(`restic failed: ${message}`, { cause }) : cause
}

/** The random id that a repository got when it was made. */
export async function idOf(
  repository: ResticRepositoryAccess,
  signal: AbortSignal,
): Promise<string> {
  const text = await restic(repository, ['cat', 'config', '--no-lock'], { signal })
  return (JSON.parse(text) as { readonly id: string }).id
}

/** The arguments that make a snapshot which {@link listSaved} finds. */
export function tagsFor(saved: Omit<ResticVolumeSnapshot, 'id'>): readonly string[] {
  const tags = [
    ['backup', saved.backup],
    ['volume', saved.volume],
    ...saved.group.map((one) => ['group', one]),
    ['claim', saved.claim],
    ...(saved.ancestors ?? []).map((one) => ['ancestor', one]),
    ['taken', Math.floor(saved.time)],
    ['version', saved.version && versionText(saved.version)],
    ['capacity', saved.capacityBytes],
    ['class', saved.storageClass],
    ['bytes', saved.bytes?.toString()],
  ]
  return tags.flatMap(([key, value]) => (value ? `--tag=${key}=${value}` : []))
}

/** The snapshots of volumes in a repository, the oldest first. */
export async function listSaved(
  repository: ResticRepositoryAccess,
  signal?: AbortSignal,
): Promise<readonly ResticVolumeSnapshot[]> {
  const text = await restic(repository, ['snapshots', '--json', '--no-lock'], { signal })
  const all = JSON.parse(text) as readonly { id: string; time: string; tags?: string[] }[] | null
  const saved = (all ?? []).flatMap(({ id, time, tags = [] }): ResticVolumeSnapshot | [] => {
    const values = (key: string) =>
      tags.filter((one) => one.startsWith(key)).map((one) => one.slice(key.length))
    const [volume] = values('volume=')
    const [backup] = values('backup=')
    const [claim = ''] = values('claim=')
    if (!volume || !backup) return []
    return {
      id,
      volume,
      claim,
      backup,
      group: values('group='),
      ancestors: values('ancestor='),
      time: Number(values('taken=')[0]) || Date.parse(time),
      version: parseVersion(values('version=')[0]),
      capacityBytes: Number(values('capacity=')[0]) || undefined,
      storageClass: values('class=')[0],
      bytes: values('bytes=').map(Number).find(Number.isSafeInteger),
    }
  })
  return saved.toSorted((a, b) => a.time - b.time)
}

/** The snapshots whose whole group was saved. */
export function completeAmong(
  saved: readonly ResticVolumeSnapshot[],
): readonly ResticVolumeSnapshot[] {
  const present = new Set(saved.map(({ backup, volume }) => `${backup}/${volume}`))
  return saved.filter(({ backup, group }) => {
    return group.every((volume) => present.has(`${backup}/${volume}`))
  })
}

/**
 * Each volume's newest snapshot whose whole group was saved. The time decides only between those
 * that their versions leave unordered. Takes the oldest first.
 */
export function newestComplete(
  saved: readonly ResticVolumeSnapshot[],
): ReadonlyMap<string, ResticVolumeSnapshot> {
  const complete = completeAmong(saved)
  const volumes = [...new Set(complete.map(({ volume }) => volume))]
  const newest = volumes.flatMap((name) =>
    newestOf(complete.filter(({ volume }) => volume === name)),
  )
  return new Map(newest.map((one) => [one.volume, one]))
}
