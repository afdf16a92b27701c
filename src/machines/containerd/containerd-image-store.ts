// `keelson image` on a machine, where images go straight into the node's containerd.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import type { FileHandle } from 'node:fs/promises'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { errorText } from '../../base/index.ts'
import {
  formatImageReference,
  parseImageReference,
} from '../../kube/api/objects/image-reference.ts'
import { callsOf } from '../../kube/node/cri/calls.ts'
import { CRI_NAMESPACE, CriClient } from '../../kube/node/cri/cri-client.ts'
import { flushImages } from '../../kube/node/cri/flush-images.ts'
import type { ImagePullJournal } from '../../kube/node/cri/image-pull-journal.ts'
import { findProgram, runProgram } from '../../os/index.ts'
import { openArchive, tarIn } from './archive-file.ts'
import { isAnswering } from './own-containerd.ts'
import { pauseImage } from '../../kube/addons/images/pause.ts'

/** An image under one of its names. */
export interface ContainerdImageName {
  readonly name: string
  /** That of the manifest or index to which the name points. */
  readonly digest: string
}

/** An image under one of its tags, as CRI lists it. */
export interface ContainerdImageTag {
  readonly name: string
  /** The digest of the image's configuration. */
  readonly id: string
  readonly size: number
}

/** Where a machine's images go. */
export interface ContainerdImageStoreOptions {
  readonly socket: string
  /** Without one, containerd's default unpacks the images. */
  readonly snapshotter: string | undefined
  readonly journal: ImagePullJournal
  /** A folder on a disk, which holds an archive from a pipe during its import. */
  readonly scratchDir: string
}

/** Options of {@link ContainerdImageStore.load}. */
export interface ContainerdImageLoadOptions {
  /** A further name for the archive's only image. */
  readonly name?: string | undefined
  readonly warn?: ((text: string) => void) | undefined
}

/** The images of a running containerd. */
export class ContainerdImageStore {
  readonly #socket: string
  readonly #snapshotter: string | undefined
  readonly #journal: ImagePullJournal
  readonly #scratchDir: string

  private constructor({ socket, snapshotter, journal, scratchDir }: ContainerdImageStoreOptions) {
    this.#socket = socket.replace(/^unix:\/\//, '')
    this.#snapshotter = snapshotter
    this.#journal = journal
    this.#scratchDir = scratchDir
  }

  /** Rejects if containerd is down. */
  static async open(options: ContainerdImageStoreOptions): Promise<ContainerdImageStore> {
    const { socket } = options
    if (await isAnswering(socket)) return new ContainerdImageStore(options)
    throw new Error(`containerd does not answer at ${socket}; start keelson init or join first`)
  }

  /** Removes the images that a power cut has left incomplete. Only the agent may call it. */
  async recover(): Promise<void> {
    const cri = new CriClient(this.#socket)
    await this.#journal.undoEarlierBoots(callsOf(cri)).finally(() => cri.close())
  }

  /** Imports an archive from a path or a pipe. */
  async load(
    source: string | AsyncIterable<Buffer>,
    { name, warn }: ContainerdImageLoadOptions = {},
  ): Promise<readonly ContainerdImageName[]> {
    await using archive = await openArchive(source, this.#scratchDir)
    const output = await this.#importDurably(archive, warn)
    const images: ContainerdImageName[] = []
    for (const [, found = '', digest = ''] of output.matchAll(/^unpacking (\S+) \((\S+)\)/gm)) {
      images.push({ name: await this.#completeName(found), digest })
    }
    const [first] = images
    if (first === undefined)
      throw new Error('the image in the archive has no name; save the image again by its tag')
    if (name === undefined) return images
    if (images.some(({ digest }) => digest !== first.digest)) {
      throw new Error('the archive has several images, which were loaded under their own names')
    }
    await runProgram([...this.#ctr(), 'tag', '--force', first.name, fullName(name)])
    return [{ name: fullName(name), digest: first.digest }]
  }

  /** Each image under each of its tags, sorted. */
  async list(): Promise<readonly ContainerdImageTag[]> {
    const cri = new CriClient(this.#socket)
    const { images = [] } = await cri.call('ListImages', {}).finally(() => cri.close())
    const rows = images.flatMap(({ id = '', repoTags = [], size = 0 }) =>
      repoTags.map((name) => ({ name, id, size })),
    )
    return rows.toSorted((a, b) => a.name.localeCompare(b.name))
  }

  /** The same, with the digests that {@link load} returns. CRI has none for an imported image. */
  async listWithDigests(): Promise<readonly (ContainerdImageName & { readonly size: number })[]> {
    const tags = await this.list()
    const table = await runProgram([...this.#ctr(), 'list'])
    const rows = table.split('\n').map((line) => line.split(/ +/))
    const digests = new Map(rows.map(([name, _mediaType, digest]) => [name, digest]))
    return tags.map(({ name, id, size }) => ({ name, digest: digests.get(name) ?? id, size }))
  }

  /** Removes images with all of their names, or none if one is unknown. */
  async remove(names: readonly string[]): Promise<{ removed: string[]; freedBytes: number }> {
    const before = await this.list()
    const missing = names.find((name) => !before.some((one) => one.name === fullName(name)))
    if (missing !== undefined) throw new Error(`there is no image ${missing}`)
    if (names.map(fullName).includes(pauseImage()))
      throw new Error(`cannot remove the sandbox image ${pauseImage()}, which every pod needs`)
    const cri = new CriClient(this.#socket)
    try {
      for (const name of names) await cri.call('RemoveImage', { image: { image: fullName(name) } })
    } finally {
      cri.close()
    }
    const left = new Set((await this.list()).map(({ name }) => name))
    const gone = before.filter(({ name }) => !left.has(name))
    const sizes = [...new Map(gone.map(({ id, size }) => [id, size])).values()]
    return { removed: gone.map(({ name }) => name), freedBytes: sizes.reduce((a, b) => a + b, 0) }
  }

  /**
   * ctr keeps the name in an OCI archive as it is, such as `busybox:1.37`. containerd's CRI looks
   * up only the full name, and without it starts no container of that image, under any name.
   */
  async #completeName(name: string): Promise<string> {
    const full = fullName(name)
    if (full === name) return name
    await runProgram([...this.#ctr(), 'tag', '--force', name, full])
    await runProgram([...this.#ctr(), 'remove', name])
    return full
  }

  /** Each image is in the journal from before containerd has it until its files are on disk. */
  async #importDurably(
    archive: FileHandle,
    warn: ContainerdImageLoadOptions['warn'],
  ): Promise<string> {
    // An agent that has its sandbox image needs no tar library.
    const { checkPlatform, importPlatformOf, readContents } =
      await import('../../kube/addons/images/archive-contents.ts')
    const contents = await readContents(tarIn(archive))
    checkPlatform(contents, warn)
    const { best, hasOthers } = importPlatformOf(contents)
    // containerd would otherwise reuse the damaged layers.
    await this.#journal.awaitRecovery()
    const cri = new CriClient(this.#socket)
    const settlers: (() => Promise<void>)[] = []
    try {
      for (const id of contents.ids) {
        const { image } = await cri.call('ImageStatus', { image: { image: id } })
        // With the id as its name, the entry replaces that of a load that was killed.
        settlers.push(await this.#journal.add({ image: id, had: image ? [id] : [] }, id))
      }
      return await this.#import(archive, best).catch((error: unknown) => {
        // Another image in the archive may exist only for one of the other platforms.
        if (!hasOthers) throw error
        return this.#import(archive, undefined)
      })
    } finally {
      // An import that fails may have finished some of its images.
      await flushImages(cri).finally(() => cri.close())
      for (const settle of settlers) await settle()
    }
  }

  async #import(archive: FileHandle, platform: string | undefined): Promise<string> {
    // Since 1.7, only an import by the client itself prints the images' names in a stable form.
    const help = await runProgram([...this.#ctr(), 'import', '--help'])
    const local = help.includes('--local') ? ['--local'] : []
    const unpack = this.#snapshotter === undefined ? [] : [`--snapshotter=${this.#snapshotter}`]
    const only = platform === undefined ? [] : [`--platform=${platform}`]
    const [, ...args] = [...this.#ctr(), 'import', ...local, ...unpack, ...only, '-']
    const child = spawn(findProgram('ctr') ?? 'ctr', args)
    const [output, errors, [status], failure] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'close'),
      pipeline(tarIn(archive), child.stdin).then(() => '', errorText),
    ])
    if (status === 0) return output
    const cause = errors.trim().split('\n').at(-1) || failure
    throw new Error(`containerd cannot import the archive: ${cause}`)
  }

  #ctr(): readonly string[] {
    return ['ctr', `--address=${this.#socket}`, `--namespace=${CRI_NAMESPACE}`, 'images']
  }
}

function fullName(name: string): string {
  const reference = parseImageReference(name)
  return reference === undefined ? name : formatImageReference(reference)
}
