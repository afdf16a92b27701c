import { ifExists } from '../../../os/index.ts'
import { ArchiveError, backupsAmong, isOwn } from '../archive/index.ts'
import { readIfPresent, readStart, writeChecked } from '../archive/index.ts'
import type { BackupStorage, StoreMoment } from '../archive/index.ts'
import { BackupError } from '../../snapshot/errors.ts'
import { makeChainFile, openChainFile, type ChainExtension, type ChainTail } from './chain-file.ts'
import { listChain } from './chain-list.ts'
import { readChainKey, writeChainStart, type ChainOrigin, type ChainStart } from './chain-start.ts'
import { writeHead, type BackupHead } from './head.ts'
import { chainFileText, chainFolderName, hasChain } from './names.ts'

/** All I/O of a member that saves changes. Arguments and results can pass between processes. */
export interface ChangeArchiveCalls {
  /** The end of the store's newest chain; undefined if there is none that can be continued. */
  findTail(now: StoreMoment): Promise<ChainTail | undefined>
  /** Begins the chain of a snapshot that is about to be written. */
  begin(origin: ChainOrigin): Promise<ChainTail>
  /** Adds a file and reads it back. Undefined if the chain's snapshot is gone. */
  append(extension: ChainExtension): Promise<ChainTail | undefined>
  writeHead(head: BackupHead): Promise<void>
}

/** The chains in one place. */
export class ChangeArchive implements ChangeArchiveCalls {
  readonly #place: BackupStorage
  readonly #password: () => Promise<string | undefined>
  /** By chain id: those of the last two chains, between which the member moves. */
  readonly #keys = new Map<string, Buffer | undefined>()

  /** Without a password, the changes are not encrypted. */
  constructor(place: BackupStorage, password: () => Promise<string | undefined>) {
    this.#place = place
    this.#password = password
  }

  async findTail(now: StoreMoment): Promise<ChainTail | undefined> {
    const files = (await ifExists(this.#place.list())) ?? []
    // By revision, because a wrong clock may have named a snapshot.
    const newest = backupsAmong(files)
      .filter(({ name }) => isOwn(name, { ...now, time: Infinity }) && hasChain(files, name))
      .sort((a, b) => (a.origin?.revision ?? 0) - (b.origin?.revision ?? 0))
      .at(-1)
    if (newest === undefined) return undefined
    return this.#tailOf(newest.name, await this.#password()).catch((error: unknown) => {
      // The snapshot that follows mends a broken chain, and reports a wrong password.
      const isUnusable = error instanceof ArchiveError && error.code === 'noCredentials'
      if (isUnusable || error instanceof BackupError) return undefined
      throw error
    })
  }

  async begin(origin: ChainOrigin): Promise<ChainTail> {
    const password = await this.#password()
    return this.#open(await writeChainStart(this.#place, origin, password), password)
  }

  async append(extension: ChainExtension): Promise<ChainTail | undefined> {
    const { tail } = extension
    if ((await readStart(this.#place, tail.snapshot)) === undefined) return undefined
    if (!this.#keys.has(tail.chainId)) await this.#tailOf(tail.snapshot, await this.#password())
    if (!this.#keys.has(tail.chainId)) return undefined
    const file = makeChainFile(extension, this.#keys.get(tail.chainId))
    await writeChecked(this.#place.below(chainFolderName(tail.snapshot)), file.name, file.pieces)
    return file.tail
  }

  writeHead(head: BackupHead): Promise<void> {
    return writeHead(this.#place, head)
  }

  async #tailOf(snapshot: string, password: string | undefined): Promise<ChainTail | undefined> {
    const chain = await listChain(this.#place, snapshot)
    if (chain === undefined || chain.stray !== undefined) return undefined
    if (chain.isEncrypted !== (password !== undefined)) return undefined
    const first = await this.#open(chain, password)
    const last = chain.files.at(-1)
    if (last === undefined) return first
    const bytes = await readIfPresent(chain.folder, chainFileText(last))
    const file = openChainFile(chain.id, last, bytes, this.#keys.get(chain.id))
    const position = 'batch' in file ? file.batch.to : undefined
    return position && { ...first, number: last.number, id: last.id, position }
  }

  async #open(chain: ChainStart, password: string | undefined): Promise<ChainTail> {
    const { id, snapshot, start: position } = chain
    this.#keys.set(id, await readChainKey(this.#place, chain, password))
    for (const old of [...this.#keys.keys()].slice(0, -2)) this.#keys.delete(old)
    return { snapshot, chainId: id, number: 0, id, position }
  }
}
