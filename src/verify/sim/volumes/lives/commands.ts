// The restores of a life. They run the commands' own planners and steps, and the ledger judges
// each exit with status 0.
import { RestorePointAgentClient } from '../../../../machines/restores/claims/restore-point-agent-client.ts'
import { prepareClaim, restoreClaim } from '../../../../machines/restores/claims/claim.ts'
import { planClaims, pointsIn } from '../../../../machines/restores/claims/namespace-claims.ts'
import { openInPlace, openNew, withFiles } from '../../../../machines/restores/claims/perform.ts'
import { planLines, type ClaimRestorePlan } from '../../../../machines/restores/claims/plan.ts'
import type { RestorePoint } from '../../../../machines/restores/claims/points.ts'
import type {
  OpenedVolumeBackups,
  RestoreCommandDeps,
} from '../../../../machines/restores/claims/session.ts'
import { surveyClaim } from '../../../../machines/restores/claims/survey.ts'
import { restoreListed } from '../../../../machines/restores/volumes/restore.ts'
import { readVolumes } from '../../../../machines/volume-commands/move.ts'
import { errorText, InvariantError, sleep } from '../../../../base/index.ts'
import {
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../../kube/api/generated/core.ts'
import { nodeOfVolume, VOLUME_MARKS } from '../../../../kube/api/objects/local-volumes.ts'
import { keyOf, type KubeObject, type Resource } from '../../../../kube/api/objects/resource.ts'
import { storageBytes } from '../../../../kube/csi-protocol/capabilities.ts'
import { volumeOfClaim } from '../control-plane.ts'
import type { VolumeWriteBitset } from '../volume-sim-judge.ts'
import { AT } from '../sim-api.ts'
import { newestPoint } from '../sim-files.ts'
import { fill, findPoint } from './agent-calls.ts'
import { HONEST_EXIT, isEarlierState, rowCount } from './ledger.ts'
import { CLAIMS, type VolumeLifecycleCluster } from './life-cluster.ts'
import {
  PLACE,
  type SimRepositorySnapshot,
  type SimBackupLocation,
  type SimStoreBackupFile,
} from './sim-backup-location.ts'

const REPOSITORY = { url: PLACE, password: '' }
const DOWNLOAD_MS_MAX = 10_000
/** How a command says that the restored files are not the latest. */
const NAMES_A_LACK = /Newer files may be in|has no later|nothing in .* is newer/

/** What the user wants of a restore that names no point. */
export interface SimRestoreIntent {
  /** All rows that still exist anywhere, or only those of the backups. */
  readonly wants: 'survivors' | 'backup'
  /** Resolves when the user has read the plan. */
  readonly read: () => Promise<void>
  /** The name of a new claim that gets the files. */
  readonly as?: string
}

/** The commands of the user. Each resolves with whether its exit status is 0. */
export class SimUserCommands {
  readonly #cluster: VolumeLifecycleCluster
  readonly #place: SimBackupLocation
  /** For each handle, the volumes whose files it has received. */
  readonly sources: Map<string, ReadonlySet<string>> = new Map()
  hasCopied = false
  #output: string[] = []
  #ids = 0

  constructor(cluster: VolumeLifecycleCluster, place: SimBackupLocation) {
    this.#cluster = cluster
    this.#place = place
  }

  /** `keelson volume points`. */
  async points(name: string): Promise<readonly RestorePoint[]> {
    const view = await readVolumes(this.#cluster.client)
    return (await surveyClaim(this.#session(), view, { ...AT, name }, this.#backups())).points
  }

  /** `keelson restore claim`. */
  restoreClaim(
    name: string,
    point: string | undefined,
    { wants, read, as }: SimRestoreIntent,
  ): Promise<boolean> {
    return this.#run(
      `restore claim ${name} ${point ?? ''} ${as ?? ''}`,
      [as ?? name],
      async (session) => {
        const restore = await prepareClaim(session, this.#backups(), {
          source: { ...AT, name },
          as: as === undefined ? undefined : { ...AT, name: as },
          point,
        })
        for (const line of restore.lines) session.tell(line)
        const rows = this.#rowsOf(restore.plan.point)
        this.hasCopied ||= as !== undefined
        await read()
        const owed = point === undefined && as === undefined ? this.#owedRows(name, wants) : 0n
        const isUnasked = point === undefined && wants === 'survivors'
        const inUse = isUnasked ? (this.#cluster.runningOf(name)?.disk.files?.writes ?? 0n) : 0n
        await restoreClaim(session, restore)
        // A hint at other points does not tell the user that the claim had all its rows.
        if (inUse & ~rows)
          this.#cluster.ledger.fail(
            HONEST_EXIT,
            `a restore has replaced newer files of ${name} unasked`,
          )
        this.#judge(restore.plan, rows, owed)
      },
    )
  }

  /** The claims' part of `keelson restore namespace`. The caller brings back the workloads. */
  restoreNamespace(
    file: SimStoreBackupFile,
    isNamed: boolean,
    read: SimRestoreIntent['read'],
  ): Promise<boolean> {
    return this.#run(`restore namespace from ${file.name}`, CLAIMS, async (session) => {
      const listOf = <Type extends KubeObject>({ kind }: Resource<Type>) =>
        file.store.objects.filter((one) => one.kind === kind) as Type[]
      const saved = { backup: file.name, claims: listOf(PersistentVolumeClaim), pods: listOf(Pod) }
      const order = { name: AT.namespace, backup: isNamed ? file.name : undefined }
      const points = pointsIn(this.#backups(), saved)
      const plans = await planClaims(
        session,
        await readVolumes(session.client),
        saved,
        points,
        order,
      )
      for (const line of plans.flatMap(planLines)) session.tell(line)
      await read()
      await withFiles(session, plans, async () => {
        const isNew = (plan: ClaimRestorePlan) => plan.type === 'new'
        for (const plan of plans.filter(isNew)) {
          await openNew(session, plan)
          this.#judge(plan, this.#rowsOf(plan.point), 0n)
        }
        const inPlace = plans.filter((plan) => plan.type === 'in-place')
        await openInPlace(session, inPlace)
        for (const plan of inPlace) this.#judge(plan, this.#rowsOf(plan.point), 0n)
      })
    })
  }

  /** `keelson restore volumes --move`. */
  restoreVolumes(from: string, to: string): Promise<boolean> {
    return this.#run(`restore volumes --move ${from}=${to}`, CLAIMS, async (session) => {
      const owed = new Map(
        CLAIMS.map((name) => [
          keyOf({ ...AT, name }),
          { name, rows: this.#owedRows(name, 'survivors') },
        ]),
      )
      const choice = { backup: undefined, moves: new Map([[from, to]]) }
      const reports = await restoreListed(
        { ...session, repository: REPOSITORY },
        this.#place.saved,
        choice,
      )
      for (const { claim, outcome } of reports) {
        const { name = '', rows = 0n } = owed.get(claim) ?? {}
        if (outcome !== 'restored') continue
        this.#checkLack(name, rows & ~this.#presentRows(name))
        this.#noteSize(name)
      }
      if (reports.some(({ outcome }) => outcome === 'failed'))
        throw new Error('a volume has failed')
    })
  }

  async #run(
    line: string,
    claims: readonly string[],
    work: (session: RestoreCommandDeps) => Promise<void>,
  ): Promise<boolean> {
    const { ledger, world } = this.#cluster
    const accounts = claims.map((name) => ledger.accountOf(name))
    world.note(`$ keelson ${line}`)
    this.#output = []
    for (const account of accounts) account.isBeingReplaced = true
    try {
      await work(this.#session())
      return true
    } catch (error) {
      if (error instanceof TypeError || error instanceof InvariantError) throw error
      world.note(`exits with 1: ${errorText(error)}`)
      if (errorText(error).includes('continues in the background')) await this.#cancelRestores()
      return false
    } finally {
      for (const account of accounts) account.isBeingReplaced = false
    }
  }

  /** As the command advises when it gives up waiting. */
  async #cancelRestores(): Promise<void> {
    const { api, world } = this.#cluster
    const changes = { metadata: { annotations: { [VOLUME_MARKS.restore]: null } } }
    for (const { metadata } of api.view.list(PersistentVolume))
      api.amend(PersistentVolume, metadata.name, changes)
    await sleep(world.clock, DOWNLOAD_MS_MAX)
  }

  /** A restore has said that it is done. `rows` are those of its point. */
  #judge(
    { at: { name }, type, point, volume }: ClaimRestorePlan,
    rows: VolumeWriteBitset,
    owed: VolumeWriteBitset,
  ): void {
    const { ledger } = this.#cluster
    const present = this.#presentRows(name)
    if (type === 'new') ledger.replace(name, present)
    this.#noteSize(name)
    const earlier = [volume.handle, point.volume].flatMap((one) => [
      ...(this.sources.get(one) ?? []),
    ])
    this.sources.set(volume.handle, new Set([point.volume, ...earlier]))
    if (rows & ~present) ledger.fail(HONEST_EXIT, `${name} lacks rows of the point ${point.id}`)
    this.#checkLack(name, owed & ~present)
  }

  /** Earlier files may come back in a volume of an earlier size. */
  #noteSize(name: string): void {
    const { api, ledger } = this.#cluster
    ledger.accountOf(name).capacityBytes = storageBytes(
      volumeOfClaim(api.view, name)?.spec.capacity,
    )
  }

  #checkLack(name: string, lacking: VolumeWriteBitset): void {
    if (lacking === 0n || this.#output.some((line) => NAMES_A_LACK.test(line))) return
    this.#cluster.ledger.fail(
      HONEST_EXIT,
      `a restore of ${name} has left out ${rowCount(lacking)} rows that it could have kept`,
    )
  }

  /** The claim's rows that are in a backup, and those that its volume has on a running machine. */
  #owedRows(name: string, wants: SimRestoreIntent['wants']): VolumeWriteBitset {
    const { api, ledger } = this.#cluster
    const { rows } = ledger.accountOf(name)
    const handle = volumeOfClaim(api.view, name)?.spec.csi?.volumeHandle
    const online = this.#cluster
      .volumesOnline()
      .filter((one) => wants === 'survivors' && one.handle === handle)
    const copies = [
      ...this.#place.saved.filter(({ claim }) => claim === keyOf({ ...AT, name })),
      ...online.flatMap(({ disk }) => disk.files ?? newestPoint(disk) ?? []),
    ]
    return copies.reduce(
      (all, { writes }) => (isEarlierState(writes, rows) ? all | writes : all),
      0n,
    )
  }

  /** What the disk has on which the store says that the claim is. */
  #presentRows(name: string): VolumeWriteBitset {
    const volume = volumeOfClaim(this.#cluster.api.view, name)
    const node = volume && this.#cluster.nodeNamed(nodeOfVolume(volume))
    return node?.volumeOf(volume?.spec.csi?.volumeHandle ?? '').disk.files?.writes ?? 0n
  }

  #rowsOf(point: RestorePoint): VolumeWriteBitset {
    if (point.saved !== undefined) return (point.saved as SimRepositorySnapshot).writes
    const node = this.#cluster.nodeNamed(point.node)
    return (node && findPoint(node, point.address)?.writes) ?? 0n
  }

  #backups(): OpenedVolumeBackups {
    return {
      location: { url: PLACE, s3Endpoint: '', s3Region: '' },
      repository: REPOSITORY,
      saved: this.#place.saved,
    }
  }

  #session(): RestoreCommandDeps {
    const { client, host, world } = this.#cluster
    const { clock, random } = host
    return {
      client,
      clock,
      agents: new RestorePointAgentClient(client, clock),
      repository: REPOSITORY,
      signal: new AbortController().signal,
      tell: (line) => {
        this.#output.push(line)
        world.note(`> ${line}`)
      },
      newId: () => `restored-${++this.#ids}`,
      markSaved: () => this.#place.mark(),
      download: async (name, work) => {
        await sleep(clock, random.below(DOWNLOAD_MS_MAX))
        const { volume } = work
        const node = this.#cluster.nodeNamed(name)
        const saved = this.#place.saved.find(({ id }) => id === work.snapshot)
        if (!node?.agent.running || !saved)
          return { volume, outcome: 'failed', error: 'the download has failed' }
        fill(node, work, saved.writes, work.version)
        return { volume, outcome: 'restored' }
      },
    }
  }
}
