// A registry that behaves as Docker Hub does.
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import { join } from 'node:path'
import { TLSSocket } from 'node:tls'
import type { Test } from 'tap'
import { SILENT_LOG } from '../../src/base/index.ts'
import { loadArchive } from '../../src/kube/addons/images/load-archive.ts'
import { ImageStore } from '../../src/kube/addons/images/image-store.ts'
import { registryHandler } from '../../src/kube/addons/registry/handler.ts'
import { writeLocalImage, type HostBuiltTestImage } from '../../src/verify/workloads/local-image.ts'
import { temporaryDir } from './processes.ts'

const SIGNED = '?signature=valid'

export interface PublicRegistrySpec {
  /** Its names, each with its port unless that is the default. */
  readonly hosts: readonly string[]
  readonly images: readonly HostBuiltTestImage[]
  /** Where blobs are redirected to, if not to the registry's own origin. */
  readonly blobOrigin?: string
  /** The logins that it accepts, as `USER:PASSWORD`. Without any, all images are public. */
  readonly logins?: readonly string[]
  /** The repositories that need none of the logins. */
  readonly publicRepositories?: readonly string[]
  /** Demands the login with each request instead of a token, as a registry with htpasswd does. */
  readonly isBasic?: boolean
}

/** Demands a token, redirects each blob, and answers the first request for a manifest with 429. */
export class PublicRegistry {
  /** The statuses with which it has put clients off. */
  readonly detours = new Set<number>()
  /** The users whose credentials it was sent, right or wrong. */
  readonly users = new Set<string>()
  /** The requests that it let in, as `REPOSITORY by USER`. */
  readonly pulls = new Set<string>()
  /** The digest of each image's index, in the order of the images. */
  readonly digests: readonly string[]
  /** While this is set, every answer is 503. */
  isDown = false

  readonly #spec: PublicRegistrySpec
  readonly #serve: RequestListener
  /** The user of each `Authorization` header that is valid. An anonymous user's name is empty. */
  readonly #granted = new Map<string, string>()
  readonly #throttled = new Set<string>()

  private constructor(spec: PublicRegistrySpec, store: ImageStore, digests: readonly string[]) {
    this.#spec = spec
    this.digests = digests
    const ownHosts = [...spec.hosts, ...(spec.blobOrigin ? [new URL(spec.blobOrigin).host] : [])]
    const options = { pullThrough: false, isReadOnly: true, ownHosts, log: SILENT_LOG }
    this.#serve = registryHandler(store, options)
  }

  static async create(t: Test, spec: PublicRegistrySpec): Promise<PublicRegistry> {
    const dir = temporaryDir(t)
    const store = await ImageStore.open(join(dir, 'store'))
    const digests: string[] = []
    for (const image of spec.images) {
      await writeLocalImage(join(dir, 'image.tar'), image)
      const loaded = await loadArchive(store, join(dir, 'image.tar'))
      digests.push(...loaded.map(({ digest }) => digest))
    }
    return new PublicRegistry(spec, store, digests)
  }

  /** Serves the registry, its token service and its blob storage, over HTTP or HTTPS. */
  readonly handler: RequestListener = (request, response) => {
    const { url = '', headers, socket } = request
    const [path = ''] = url.split('?')
    if (this.isDown) return this.#putOff(response, 503)
    if (url.endsWith(SIGNED)) return this.#serve(request, response)
    if (path === '/token') return this.#issueToken(request, response)

    const { isBasic, logins, publicRepositories, blobOrigin } = this.#spec
    const origin = `${socket instanceof TLSSocket ? 'https' : 'http'}://${headers.host}`
    const repository = /^\/v2\/(.+)\/\w+\/[^/]+$/.exec(path)?.[1] ?? ''
    const user = isBasic ? this.#logIn(request) : this.#granted.get(headers.authorization ?? '')
    const isPublic = logins === undefined || publicRepositories?.includes(repository) === true
    if (user === undefined || (user === '' && !isPublic)) {
      const scope = `scope="repository:${repository}:pull"`
      const error = user === undefined ? '' : ',error="insufficient_scope"'
      const bearer = `Bearer realm="${origin}/token",service="test",${scope}${error}`
      return this.#putOff(response, 401, {
        'www-authenticate': isBasic ? 'Basic realm="test"' : bearer,
      })
    }
    this.pulls.add(`${repository} by ${user}`)
    if (path.includes('/blobs/')) {
      return this.#putOff(response, 307, { location: (blobOrigin ?? origin) + path + SIGNED })
    }
    if (this.#throttled.has(origin + path)) return this.#serve(request, response)
    this.#throttled.add(origin + path)
    this.#putOff(response, 429, { 'retry-after': '1' })
  }

  #issueToken(request: IncomingMessage, response: ServerResponse): void {
    // containerd tries OAuth's POST first. Many registries lack it.
    if (request.method !== 'GET') return this.#putOff(response, 404)
    const user = this.#logIn(request)
    if (user === undefined) return this.#putOff(response, 401)
    const token = `token-${this.#granted.size}`
    this.#granted.set(`Bearer ${token}`, user)
    response.end(JSON.stringify({ token }))
  }

  /** The user of a request's login: empty if it has none, and undefined if that is wrong. */
  #logIn({ headers: { authorization } }: IncomingMessage): string | undefined {
    if (authorization === undefined) return ''
    const login = Buffer.from(authorization.replace('Basic ', ''), 'base64').toString()
    const [user = ''] = login.split(':')
    this.users.add(user)
    return this.#spec.logins?.includes(login) ? user : undefined
  }

  #putOff(response: ServerResponse, status: number, headers: Record<string, string> = {}): void {
    this.detours.add(status)
    response.writeHead(status, headers).end()
  }
}
