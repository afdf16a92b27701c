// restic's REST protocol (version 2), for one job of one node. It serves nothing outside the
// repository, and no request can change or delete a file that a backup needs. A job that saves
// reads no saved volume.
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import {
  ArchiveError,
  type BackupFileChunks,
  type BackupStorage,
} from '../../../store/backup/archive/index.ts'
import { errorText } from '../../../base/index.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import { ifExists, realClock } from '../../../os/index.ts'
import { readLedger } from '../../../store/backup/verify/ledger-file.ts'
import {
  checkedAs,
  FILE_ID,
  folderIn,
  folderOf,
  placeOf,
  WrongHash,
} from '../repository/repository-files.ts'

const LISTED = new Set(['index', 'keys', 'locks', 'snapshots'])
/** A new key would let a node in after the password has changed. */
const APPENDED = new Set(['data', 'index', 'locks', 'snapshots'])
/**
 * What a job that saves cannot read. Packs hold the names and the contents of all nodes' files.
 * `restic backup` reads packs only for a parent snapshot, and finds none in an empty list.
 */
const HIDDEN = new Set(['data', 'snapshots'])
const LIST_TYPE = 'application/vnd.x.restic.rest.v2'
/** restic repeats a request for 15 minutes, unless it is forbidden. S3 gets this long to return. */
const OUTAGE_MS = 60_000
/** A prune reads the index at its start. After this long it has, or it was killed. */
const PRUNE_START_MS = 10 * 60_000

/** A backup appends, and a restore reads. */
export type RepositoryAccessMode = 'append' | 'read'

/** It listens nowhere until its owner says so. */
export class ResticRestServer {
  readonly token: string = randomBytes(32).toString('hex')
  readonly http: Server
  /** Why the place has last failed. restic is told only a status. */
  fault: string | undefined
  readonly #repository: ResticRepositoryAccess
  readonly #access: RepositoryAccessMode
  readonly #ending = new AbortController()
  /** The locks that this job has made, and so may remove. */
  readonly #locks = new Set<string>()
  #failingSince: number | undefined

  constructor(repository: ResticRepositoryAccess, access: RepositoryAccessMode) {
    this.#repository = repository
    this.#access = access
    this.http = createServer({ requestTimeout: 0, keepAliveTimeout: 0 }, (request, response) => {
      this.#serve(request, response).then(
        () => (this.#failingSince = undefined),
        (error: unknown) => this.#fail(error, response),
      )
    })
  }

  /** Also removes the locks that a killed restic has left. */
  async close(): Promise<void> {
    this.#ending.abort()
    this.http.close().closeAllConnections()
    const locks = folderIn(this.#repository, 'locks')
    for (const id of this.#locks) await locks.remove(id).catch(() => undefined)
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { method, url = '' } = request
    const answer = (status: number): unknown => response.writeHead(status).end()
    if (!this.#hasToken(request)) return answer(401)
    const isRead = method === 'GET' || method === 'HEAD'
    if (url === '/config' && isRead) return send(this.#folder(''), 'config', request, response)
    const [, type = '', id = ''] = /^\/([a-z]+)\/(.*)$/.exec(url) ?? []
    if (isRead && this.#access === 'append' && HIDDEN.has(type)) {
      if (url !== '/snapshots/') return answer(403)
      return response.setHeader('content-type', LIST_TYPE).end('[]')
    }
    if (id === '' && isRead && LISTED.has(type)) return sendList(this.#folder(type), response)
    if (!FILE_ID.test(id) || !(LISTED.has(type) || type === 'data')) return answer(403)
    const folder = this.#folder(folderOf(type, id))
    if (isRead) return send(folder, id, request, response)
    if (method === 'POST' && this.#access === 'append' && APPENDED.has(type)) {
      if (type === 'locks') {
        // Otherwise a job could send another's lock again, and then remove it as its own.
        const all = (await ifExists(folder.list())) ?? []
        if (!all.some(({ name }) => name === id)) this.#locks.add(id)
      }
      // The name is the hash, so a file that exists can only be replaced by the same bytes.
      const pieces = checkedAs(id, request.iterator({ destroyOnReturn: false }))
      await folder.write(id, type === 'index' ? this.#unlessPruning(pieces) : pieces)
      return answer(200)
    }
    if (method !== 'DELETE' || type !== 'locks' || !this.#locks.has(id)) return answer(403)
    await folder.remove(id)
    this.#locks.delete(id)
    return answer(200)
  }

  /** A prune trusts the index that it has checked, and a node need not obey restic's lock. */
  async *#unlessPruning(pieces: BackupFileChunks): AsyncGenerator<Uint8Array, void, void> {
    yield* pieces
    // Only now, since the node decides how long its upload takes.
    const { pruningSince = 0 } = await readLedger(placeOf(this.#repository, this.#ending.signal))
    if (Math.abs(realClock.wallTime() - pruningSince) < PRUNE_START_MS) {
      throw new Error('the repository is being pruned; try again in a few minutes')
    }
  }

  #hasToken({ headers }: IncomingMessage): boolean {
    const shown = Buffer.from(headers.authorization ?? '')
    const wanted = Buffer.from(`Basic ${btoa(`job:${this.token}`)}`)
    return shown.length === wanted.length && timingSafeEqual(shown, wanted)
  }

  #folder(name: string): BackupStorage {
    return folderIn(this.#repository, name, this.#ending.signal)
  }

  #fail(error: unknown, response: ServerResponse): void {
    if (response.headersSent || response.destroyed) return void response.destroy()
    response.req.resume()
    if (error instanceof WrongHash) return void response.writeHead(400).end()
    this.fault = errorText(error)
    this.#failingSince ??= realClock.now()
    const mayPass =
      error instanceof ArchiveError && realClock.now() - this.#failingSince < OUTAGE_MS
    response.writeHead(mayPass ? 503 : 403).end()
  }
}

async function sendList(folder: BackupStorage, response: ServerResponse): Promise<void> {
  const all = (await ifExists(folder.list())) ?? []
  const files = all.flatMap(({ name, bytes }) => (FILE_ID.test(name) ? { name, size: bytes } : []))
  response.setHeader('content-type', LIST_TYPE).end(JSON.stringify(files))
}

async function send(
  folder: BackupStorage,
  name: string,
  { method, headers }: IncomingMessage,
  response: ServerResponse,
): Promise<unknown> {
  const [, first = '0', last] = /^bytes=(\d{1,15})-(\d{1,15})?$/.exec(headers.range ?? '') ?? []
  const start = Number(first)
  const part = await folder.readPart(name, start, last === undefined ? Infinity : Number(last) + 1)
  if (part === undefined) return response.writeHead(404).end()
  const isWhole = start === 0 && last === undefined
  response.writeHead(isWhole ? 200 : 206, { 'content-length': part.bytes })
  if (method === 'GET') return pipeline(part.stream, response)
  part.stream.destroy()
  return response.end()
}
