import { createServer, type RequestListener, type Server, type ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { errorText } from '../../base/index.ts'
import type { ImageStore } from '../../kube/addons/images/image-store.ts'
import { bindTcp, strangerRefusal, type SocketOwnerCheckRefusal } from '../../rpc/index.ts'
import { createFileLog } from '../../os/log/server-log.ts'
import { REGISTRY_DIR, REGISTRY_LOG } from '../../machines/layout/node-names.ts'

const HOST = '127.0.0.1'
/** macOS uses the registry's usual port 5000 itself. */
const DEFAULT_PORT = 5001

/** Options of {@link UpRegistry}. */
export interface UpRegistryOptions {
  /** The cluster's directory. */
  readonly dir: string
  readonly anyPort: boolean
  /** The registry serves only what it has. */
  readonly isOffline: boolean
  /** Other local users are refused, because nodes run what is pushed. */
  readonly isOwnerOnly: boolean
}

/** The image registry of `keelson up`. Its code loads with the first request. */
export class UpRegistry {
  readonly #options: UpRegistryOptions
  readonly #forUser = this.#server(false)
  readonly #forNodes = this.#server(true)
  #store: Promise<ImageStore> | undefined
  #port = 0

  constructor(options: UpRegistryOptions) {
    this.#options = options
  }

  /** The host and port that the user pushes to. */
  get address(): string {
    return `${HOST}:${this.#port}`
  }

  async listen(warn: (text: string) => void): Promise<void> {
    const wanted = this.#options.anyPort ? 0 : DEFAULT_PORT
    this.#port = await bindTcp(this.#forUser, HOST, wanted).catch(async () => {
      const port = await bindTcp(this.#forUser, HOST, 0)
      warn(`port ${wanted} is in use; the registry uses port ${port}`)
      return port
    })
  }

  /** Serves a connection from a node, which may only pull. */
  serveNode(socket: Socket): void {
    this.#forNodes.emit('connection', socket)
  }

  /** The name of the sandboxes' image; undefined if it cannot be built here. */
  async pauseImage(): Promise<string | undefined> {
    const { ensurePauseImage } = await import('../../kube/addons/images/pause.ts')
    return ensurePauseImage(await this.#openStore())
  }

  close(): void {
    this.#forUser.close()
    this.#forUser.closeAllConnections()
  }

  #openStore(): Promise<ImageStore> {
    this.#store ??= import('../../kube/addons/images/image-store.ts').then(({ ImageStore }) =>
      ImageStore.open(join(this.#options.dir, REGISTRY_DIR)),
    )
    return this.#store
  }

  #server(isReadOnly: boolean): Server {
    let handler: Promise<RequestListener> | undefined
    const refusals = new WeakMap<Socket, Promise<SocketOwnerCheckRefusal | undefined>>()
    const refusalOf = async (socket: Socket): Promise<SocketOwnerCheckRefusal | undefined> => {
      if (isReadOnly || !this.#options.isOwnerOnly) return undefined
      if (!refusals.has(socket)) refusals.set(socket, strangerRefusal(socket))
      return refusals.get(socket)
    }
    // The upload of a large layer may take longer than Node's limit of five minutes.
    return createServer({ requestTimeout: 0 }, (request, response) => {
      handler ??= this.#loadHandler(isReadOnly)
      Promise.all([handler, refusalOf(request.socket)]).then(
        ([handle, refusal]) =>
          refusal ? deny(response, refusal.detail) : handle(request, response),
        (error: unknown) => response.writeHead(500).end(errorText(error)),
      )
    })
  }

  async #loadHandler(isReadOnly: boolean): Promise<RequestListener> {
    const { registryHandler } = await import('../../kube/addons/registry/handler.ts')
    const { dir, isOffline } = this.#options
    return registryHandler(await this.#openStore(), {
      pullThrough: isReadOnly && !isOffline,
      isReadOnly,
      ownHosts: [this.address, `localhost:${this.#port}`],
      log: createFileLog(join(dir, REGISTRY_LOG)).with({ caller: 'keelson/registry' }),
    })
  }
}

/** The form in which docker shows the message. */
function deny(response: ServerResponse, message: string): void {
  response.writeHead(403, { 'content-type': 'application/json' })
  response.end(JSON.stringify({ errors: [{ code: 'DENIED', message }] }))
}
