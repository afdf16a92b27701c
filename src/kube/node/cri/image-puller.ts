import { errorText } from '../../../base/index.ts'
import type { Container, Pod, Secret } from '../../api/generated/core.ts'
import {
  formatImageReference,
  parseImageReference,
  type ImageReference,
} from '../../api/objects/image-reference.ts'
import { RuntimeDownError, StartError } from '../runtime/start-error.ts'
import type { CriCall } from './calls.ts'
import type { AuthConfig, Image } from './generated/messages.ts'
import { loadedDigest, pullObstacle } from './loaded-images.ts'
import type { ImagePullJournal } from './image-pull-journal.ts'
import { credentialsFor, serverOf } from './pull-secrets.ts'

const PARALLEL_PULLS = 4
/** containerd 1.6 never gives up on a registry that has stalled. */
const PULL_TIMEOUT_MS = 60 * 60_000

/** The credentials to try in turn. Undefined leaves them to the runtime. */
type PullCredentialAttempts = readonly (AuthConfig | undefined)[]

interface ActiveImagePull {
  readonly podUids: Set<string>
  readonly cancel: AbortController
  readonly imageId: Promise<string>
}

/** What the node knows about the registries of its runtime. */
export interface ImagePullerOptions {
  /** The URL of the runtime's mirror, if images that are loaded into it count as present. */
  readonly localRegistry?: string | undefined
  /**
   * True if the runtime has its own credentials for the hosts that need them. Its mirrors then get
   * none of a pod's, and a pull that fails with a pod's is tried with the runtime's.
   */
  readonly runtimeLogsIn?: boolean | undefined
  /** Makes what a pull has unpacked durable. Never rejects. */
  readonly flush?: () => Promise<void>
  /** Has each pull from its start until it is flushed. */
  readonly journal?: Pick<ImagePullJournal, 'add'> | undefined
}

/** Finds and pulls images: a few at a time, and one pull of each name at a time. */
export class ImagePuller {
  readonly #call: CriCall
  readonly #secretOf: (pod: Pod, name: string) => Promise<Secret | undefined>
  readonly #localRegistry: string | undefined
  readonly #runtimeLogsIn: boolean
  readonly #flush: (() => Promise<void>) | undefined
  readonly #journal: ImagePullerOptions['journal']
  #mayPullSandboxImage = true
  /** The flushes that follow pulls, by name. */
  readonly #flushes = new Map<string, Promise<void> | undefined>()
  /** By name and credentials: a pod shares a pull only if it could have made it itself. */
  readonly #pulls = new Map<string, ActiveImagePull>()
  /** The pulls that the runtime works on, by name. They never reject. */
  readonly #active = new Map<string, Promise<unknown>>()

  constructor(
    call: CriCall,
    secretOf: (pod: Pod, name: string) => Promise<Secret | undefined>,
    { localRegistry, runtimeLogsIn = false, flush, journal }: ImagePullerOptions = {},
  ) {
    this.#runtimeLogsIn = runtimeLogsIn
    this.#localRegistry = localRegistry
    this.#flush = flush
    this.#journal = journal
    this.#call = call
    this.#secretOf = secretOf
  }

  /** The image with this id or full name, if the node has it. */
  async status(image: string): Promise<Image | undefined> {
    return (await this.#call('ImageStatus', { image: { image } })).image
  }

  /**
   * The id of the container's image, if the node has it. What was loaded into the cluster's own
   * registry counts as being on every node, as after `kind load`, so it is fetched here.
   */
  async find(pod: Pod, container: Container): Promise<string | undefined> {
    const reference = referenceOf(container)
    const name = formatImageReference(reference)
    const image = await this.status(name)
    // After a power cut, a container's snapshot would keep empty layers from being replaced.
    await this.#flushes.get(name)
    if (this.#localRegistry === undefined || container.imagePullPolicy === 'Always')
      return image?.id
    const digest = await loadedDigest(this.#localRegistry, reference)
    const isCurrent =
      digest === undefined || image?.repoDigests?.some((name) => name.endsWith(`@${digest}`))
    return isCurrent === true ? image?.id : this.pull(pod, container)
  }

  /** Pulls with each of the pod's matching credentials in turn. Resolves with the image's id. */
  async pull(pod: Pod, container: Container): Promise<string> {
    const reference = referenceOf(container)
    const names = (pod.spec.imagePullSecrets ?? []).flatMap(({ name }) => name || [])
    const secrets = await Promise.all(names.map((name) => this.#secretOf(pod, name)))
    const found = secrets.filter((secret) => secret !== undefined)
    const pull = this.#join(formatImageReference(reference), this.#attempts(reference, found))
    pull.podUids.add(pod.metadata.uid)
    return pull.imageId.catch(async (failure: unknown) => {
      const error = await this.#explained(failure, reference)
      const missing = names.filter((_, at) => secrets[at] === undefined)
      if (missing.length === 0 || error instanceof RuntimeDownError) throw error
      throw new Error(`${errorText(error)} (image pull secrets not found: ${missing.join(', ')})`)
    })
  }

  /** Makes a sandbox by `run`. The runtime pulls the image of its first one by itself. */
  async withSandboxImage(run: () => Promise<void>): Promise<void> {
    if (!this.#mayPullSandboxImage) return run()
    this.#mayPullSandboxImage = false
    let settle: (() => Promise<void>) | undefined
    try {
      const had = await this.#ids()
      settle = await this.#journal?.add({ had })
      await run()
    } catch (error) {
      this.#mayPullSandboxImage = true
      throw error
    } finally {
      void Promise.resolve(this.#flush?.()).then(settle)
    }
  }

  /** Cancels the pulls that only this pod waits for. */
  abandon(podUid: string): void {
    for (const [key, { podUids, cancel }] of this.#pulls) {
      if (!podUids.delete(podUid) || podUids.size > 0) continue
      this.#pulls.delete(key)
      cancel.abort()
    }
  }

  /** containerd reports each 404 of the local registry as "not found", and drops the reason. */
  async #explained(cause: unknown, image: ImageReference): Promise<unknown> {
    if (this.#localRegistry === undefined || !errorText(cause).endsWith(': not found')) return cause
    const obstacle = await pullObstacle(this.#localRegistry, image)
    return obstacle ? new Error(obstacle) : cause
  }

  async #ids(): Promise<readonly string[]> {
    const { images = [] } = await this.#call('ListImages', {})
    return images.flatMap(({ id }) => id ?? [])
  }

  #attempts(image: ImageReference, secrets: readonly Secret[]): PullCredentialAttempts {
    const credentials = credentialsFor(image, secrets)
    if (!this.#runtimeLogsIn) return credentials
    // Without an address, containerd gives the credentials to every mirror that asks for a login.
    const serverAddress = `https://${serverOf(image.host)}`
    return [...credentials.map((auth) => ({ ...auth, serverAddress })), undefined]
  }

  #join(name: string, credentials: PullCredentialAttempts): ActiveImagePull {
    const key = JSON.stringify([name, credentials])
    const known = this.#pulls.get(key)
    if (known !== undefined) return known
    const cancel = new AbortController()
    const imageId = this.#inTurn(name, async () => {
      const had = (await this.status(name))?.id
      const settle = await this.#journal?.add({ image: name, had: had === undefined ? [] : [had] })
      let id: string | undefined
      try {
        id = await this.#pullWith(name, credentials, cancel.signal)
        return id
      } finally {
        // A pull that fails keeps the layers that it has finished.
        if (id === undefined || id !== had) this.#flushes.set(name, this.#flush?.())
        await this.#flushes.get(name)
        this.#flushes.delete(name)
        await settle?.()
      }
    })
    const pull = { podUids: new Set<string>(), cancel, imageId }
    this.#pulls.set(key, pull)
    const end = (): unknown => cancel.signal.aborted || this.#pulls.delete(key)
    imageId.then(end, end)
    return pull
  }

  async #inTurn(name: string, work: () => Promise<string>): Promise<string> {
    while (this.#active.has(name) || this.#active.size >= PARALLEL_PULLS) {
      await Promise.race(this.#active.values())
    }
    const result = work()
    const end = (): unknown => this.#active.delete(name)
    this.#active.set(name, result.then(end, end))
    return result
  }

  async #pullWith(
    image: string,
    [auth, ...others]: PullCredentialAttempts,
    signal: AbortSignal,
  ): Promise<string> {
    try {
      const options = { timeoutMs: PULL_TIMEOUT_MS, signal }
      return (await this.#call('PullImage', { image: { image }, auth }, options)).imageRef ?? image
    } catch (error) {
      if (others.length === 0 || error instanceof RuntimeDownError) throw error
      return this.#pullWith(image, others, signal)
    }
  }
}

function referenceOf({ image = '' }: Container): ImageReference {
  const reference = parseImageReference(image)
  if (reference === undefined) {
    const cause = `couldn't parse image name "${image}": invalid reference format`
    const message = `Failed to apply default image tag "${image}": ${cause}`
    throw new StartError('InvalidImageName', message)
  }
  return reference.digest === undefined ? { tag: 'latest', ...reference } : reference
}
