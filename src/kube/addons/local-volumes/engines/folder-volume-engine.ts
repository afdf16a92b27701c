// Moves a plain folder with rsync.
import { mkdir, rm, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  hasCode,
  replaceFile,
  runProgram,
  textOrEmpty,
  removeFolders,
  roomForCopy,
} from '../../../../os/index.ts'
import type { VolumeEpochLineage } from '../../../api/objects/volume-version.ts'
import { usedBytes } from '../copying.ts'
import { megabytes } from '../room.ts'
import { factsFor } from '../versions.ts'
import { assertInstalled, receiveBy, sendBy } from './copier.ts'
import { VolumeEngineBase } from './volume-engine-base.ts'
import type {
  VolumeDiskState,
  VolumeEpochFileSource,
  VolumeReplicaClient,
  VolumeReplicaRequest,
  CopyProcessPipes,
} from './volume-files.ts'
import type { VolumeFileEngine } from './volume-files.ts'

const RSYNC = [
  'rsync',
  '--archive',
  '--hard-links',
  '--acls',
  '--xattrs',
  '--sparse',
  '--numeric-ids',
  '--delete',
  '--modify-window=-1',
  '--timeout=600',
  // In place of ssh, two cats join rsync with descriptor 3. It waits for the end of the second.
  "--rsh=sh -c 'exec 4<&0; cat <&4 >&3 & exec cat <&3'",
  '--blocking-io',
]
/** A time or a size can miss a write, such as one through mmap. This also repairs what differs. */
const VERIFY = ['--checksum', '--itemize-changes']
const VERIFICATIONS_MAX = 3
/** rsync's statuses for files that have changed or vanished under it. */
const UNSTEADY = ['exit 23', 'exit 24']
/** A pass that takes longer leaves enough changes to be worth another while the pods run. */
const SHORT_PASS_MS = 5000
const PASSES_MAX = 3
const SLOW_DISK_MS = 600_000
const NEEDS_IDS =
  'without root, a node needs subordinate ids to receive a volume; ' +
  'install newuidmap, and give the user a range in /etc/subuid and /etc/subgid'

type FolderVolumeEngineTask = () => Promise<unknown>

/** A volume of the class `standard`. Its copy exists only during a move. */
export class FolderVolumeEngine extends VolumeEngineBase implements VolumeFileEngine {
  readonly #incoming = join(this.storage.dir, 'incoming', this.id)
  /** Names the epoch that the copy may begin. It exists only while the copy is exact. */
  readonly #sealFile = join(this.#incoming, 'sealed')

  override async survey(): Promise<VolumeDiskState> {
    return { ...(await super.survey()), sealedFor: textOrEmpty(this.#sealFile) || undefined }
  }

  protected async adopt(
    _: VolumeEpochFileSource,
    lineage: VolumeEpochLineage,
    capacityBytes: number,
  ): Promise<void> {
    if (textOrEmpty(this.#sealFile) !== lineage.epoch)
      throw new Error("the node's disk does not have the volume's files")
    const facts = factsFor(lineage, capacityBytes)
    await this.locked(() => this.storage.volumes.insert(this.id, this.#incoming, facts))
  }

  async send(
    peer: VolumeReplicaClient,
    finalFor: string | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    const pass = (...flags: readonly string[]): Promise<string> => {
      const command = [...RSYNC, ...flags, `${this.dataDir}/`, 'receiver::volume']
      return sendBy(command, { peer, request: { verb: 'rsync' }, usesFd3: true }, signal)
    }
    const sync = () => peer.call({ verb: 'sync', args: { finalFor } }, SLOW_DISK_MS)
    if (finalFor === undefined) return this.#copyLive(peer, () => pass('--inplace'), sync)
    const copyMs = await this.#timed(() => pass('--inplace'))
    const verifyMs = await this.#timed(async () => {
      for (let round = 1; (await pass(...VERIFY)) !== ''; round++) {
        if (round === VERIFICATIONS_MAX)
          throw new Error('the copy differs each time it is verified')
      }
    })
    const times = { copyMs, verifyMs, syncMs: await this.#timed(sync) }
    this.storage.deps.log.info('copied the rest of a volume', { volume: this.id, ...times })
  }

  async prepare(): Promise<void> {
    assertInstalled('rsync')
    // rsync's daemon calls setgroups, which a user namespace with a single id forbids.
    if (textOrEmpty('/proc/self/setgroups').trim() === 'deny') throw new Error(NEEDS_IDS)
  }

  async serve(
    { verb, args }: VolumeReplicaRequest,
    signal: AbortSignal,
    pipes?: CopyProcessPipes,
  ): Promise<void> {
    const data = join(this.#incoming, 'data')
    await mkdir(data, { recursive: true, mode: 0o700 })
    if (verb === 'room') return assertRoom(data, Number(args?.['bytes']))
    if (pipes !== undefined) return this.#receive(data, pipes, signal)
    await runProgram(['sync', '-f', data])
    const epoch = args?.['finalFor']
    if (typeof epoch === 'string') await replaceFile(this.#sealFile, Buffer.from(epoch))
  }

  removeCopy(): Promise<void> {
    return removeFolders([this.#sealFile, this.#incoming])
  }

  async #copyLive(
    peer: VolumeReplicaClient,
    pass: FolderVolumeEngineTask,
    sync: FolderVolumeEngineTask,
  ): Promise<void> {
    await peer.call({ verb: 'room', args: { bytes: await usedBytes(this.dataDir) } }, SLOW_DISK_MS)
    for (let round = 0, tookMs = Infinity; round < PASSES_MAX && tookMs > SHORT_PASS_MS; round++) {
      tookMs = await this.#timed(async () => {
        await pass().catch((error: unknown) => {
          if (!UNSTEADY.some((code) => hasCode(error, code))) throw error
        })
        await sync()
      })
    }
  }

  async #timed(work: FolderVolumeEngineTask): Promise<number> {
    const { clock } = this.storage.deps
    const began = clock.now()
    await work()
    return Math.round(clock.now() - began)
  }

  /** As a daemon, rsync confines the sender to one folder, and gives nothing back. */
  async #receive(data: string, pipes: CopyProcessPipes, signal: AbortSignal): Promise<void> {
    const config = join(this.#incoming, 'rsyncd.conf')
    const lines = [
      'log file = /dev/null',
      'reverse lookup = no',
      '[volume]',
      `path = ${data}`,
      'use chroot = yes',
      'uid = 0',
      'gid = 0',
      'read only = no',
      'write only = yes',
      'munge symlinks = no',
      'numeric ids = yes',
    ]
    await rm(this.#sealFile, { force: true })
    await writeFile(config, `${lines.join('\n')}\n`)
    await receiveBy(['rsync', '--server', '--daemon', `--config=${config}`, '.'], pipes, signal)
  }
}

async function assertRoom(dir: string, bytes: number): Promise<void> {
  const { bavail, blocks, bsize } = await statfs(dir)
  const room = (await usedBytes(dir)) + roomForCopy(bavail * bsize, blocks * bsize)
  if (bytes <= room) return
  throw new Error(`the volume has ${megabytes(bytes)}, and the disk can spare ${megabytes(room)}`)
}
