import { errorText, parseRecord } from '../../../../base/index.ts'
import { runProgram } from '../../../../os/index.ts'
import type { Repository } from './orders.ts'

/** The folder in each snapshot that holds the volume's files. */
export const DATA = 'data'
/** The variables that say how this machine reaches a server. */
const PASSED_ON = /^(https?_proxy|no_proxy|SSL_CERT_(FILE|DIR)|TMPDIR|PATH)$/i

/** A snapshot of one volume in a repository. */
export interface Saved {
  readonly id: string
  readonly volume: string
  readonly backup: string
  /** `NAMESPACE/NAME`; empty if it had none. */
  readonly claim: string
  /** The volumes that were copied at the same instant. Each has a snapshot of its own. */
  readonly group: readonly string[]
  /** Unix milliseconds. */
  readonly time: number
}

/** Runs restic on a repository. Secrets go by its environment, which other users cannot read. */
export function restic(
  { url, password, s3 }: Repository,
  args: readonly string[],
  options: {
    readonly cwd?: string
    readonly input?: string
    readonly signal?: AbortSignal | undefined
  } = {},
): Promise<string> {
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => PASSED_ON.test(name))),
    RESTIC_REPOSITORY: url,
    RESTIC_PASSWORD: password,
    ...(s3 && {
      AWS_DEFAULT_REGION: s3.region,
      AWS_ACCESS_KEY_ID: s3.accessKeyId,
      AWS_SECRET_ACCESS_KEY: s3.secretAccessKey,
      AWS_SESSION_TOKEN: s3.sessionToken,
    }),
  }
  return runProgram(['restic', '--no-cache', '--quiet', ...args], { ...options, env }).catch(
    inPlainText,
  )
}

/** With `--json`, restic prints its errors as JSON too. */
function inPlainText(cause: unknown): never {
  const message = parseRecord(/\{.*\}$/.exec(errorText(cause))?.[0] ?? '')?.['message']
  throw typeof message === 'string' ? new Error(`restic failed: ${message}`, { cause }) : cause
}

/** The random id that a repository got when it was made. */
export async function idOf(repository: Repository, signal: AbortSignal): Promise<string> {
  const text = await restic(repository, ['cat', 'config', '--no-lock'], { signal })
  return (JSON.parse(text) as { readonly id: string }).id
}

/** The arguments that make a snapshot which {@link listSaved} finds. */
export function tagsFor(
  backup: string,
  volume: string,
  group: readonly string[],
  claim?: string,
): readonly string[] {
  const tags = [`backup=${backup}`, `volume=${volume}`, ...group.map((one) => `group=${one}`)]
  if (claim) tags.push(`claim=${claim}`)
  return tags.map((tag) => `--tag=${tag}`)
}

/** The snapshots of volumes in a repository, the oldest first. */
export async function listSaved(
  repository: Repository,
  signal?: AbortSignal,
): Promise<readonly Saved[]> {
  const text = await restic(repository, ['snapshots', '--json', '--no-lock'], { signal })
  const all = JSON.parse(text) as readonly { id: string; time: string; tags?: string[] }[] | null
  const saved = (all ?? []).flatMap(({ id, time, tags = [] }) => {
    const values = (key: string) =>
      tags.filter((one) => one.startsWith(key)).map((one) => one.slice(key.length))
    const [volume] = values('volume=')
    const [backup] = values('backup=')
    const [claim = ''] = values('claim=')
    const group = values('group=')
    return volume && backup ? [{ id, volume, claim, backup, group, time: Date.parse(time) }] : []
  })
  return saved.toSorted((a, b) => a.time - b.time)
}

/** Each volume's newest snapshot whose whole group was saved. Takes the oldest first. */
export function newestComplete(saved: readonly Saved[]): ReadonlyMap<string, Saved> {
  const present = new Set(saved.map(({ backup, volume }) => `${backup}/${volume}`))
  const complete = saved.filter(({ backup, group }) => {
    return group.every((volume) => present.has(`${backup}/${volume}`))
  })
  return new Map(complete.map((one) => [one.volume, one]))
}
