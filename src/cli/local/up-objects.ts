import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { SILENT_LOG } from '../../base/index.ts'
import { realClock } from '../../member/real-world/index.ts'
import { freePort, freePorts } from '../../member/supervisor/index.ts'
import { TcpGateway, type Place } from '../tcp-gateway.ts'
import { stderrLog } from './stderr-log.ts'
import type { MemberView } from './up-screen.ts'

const HOST = '127.0.0.1'
/** The port that Kubernetes' API has everywhere. */
const USUAL_PORT = 6443
const RETRY_MS = 1000

/**
 * The object API of a cluster on this machine: each member has one, and its users have one address
 * for all.
 */
export class UpObjects {
  /** For `kubectl --kubeconfig`. */
  readonly kubeconfig: string
  readonly #keysDir: string
  readonly #port: number
  readonly #places: readonly Place[]
  readonly #gateway: TcpGateway
  readonly #closing = new AbortController()
  #views: readonly MemberView[] = []

  private constructor(dir: string, port: number, places: readonly Place[]) {
    this.kubeconfig = join(dir, 'kubeconfig')
    this.#keysDir = join(dir, 'object-keys')
    this.#port = port
    this.#places = places
    const rankOf = (place: Place): number => this.#rankOf(place)
    this.#gateway = new TcpGateway(places, RETRY_MS, realClock, SILENT_LOG, rankOf)
  }

  /** An API for each member of the cluster in `dir`, where nothing is written yet. */
  static async plan(dir: string, count: number, anyPorts: boolean): Promise<UpObjects> {
    // Somebody may have a copy of what was written at the last start.
    const last = await readFile(join(dir, 'kubeconfig'), 'utf8').catch(() => '')
    const known = Number(/server: https:.*:(\d+)/.exec(last)?.[1] ?? 0)
    const port = await freePort(known || (anyPorts ? 0 : USUAL_PORT))
    const ports = (await freePorts(count + 1)).filter((each) => each !== port)
    return new UpObjects(
      dir,
      port,
      ports.slice(0, count).map((each) => ({ host: HOST, port: each })),
    )
  }

  /** Of the member at a position. */
  flagsOf(at: number): readonly string[] {
    const url = `https://${HOST}:${this.#places[at]?.port ?? 0}`
    return [`--listen-object-urls=${url}`, `--object-keys-dir=${this.#keysDir}`]
  }

  /** Lets clients in, and writes what leads an administrator there. */
  async open(): Promise<void> {
    await this.#gateway.listen({ host: HOST, port: this.#port })
    // Loaded here, while the members start: what signs certificates takes a while.
    const admin = await import('../../kube/control-plane/admin-kubeconfig.ts')
    const server = `https://${HOST}:${this.#port}`
    await admin.maintainAdminKubeconfig(
      { file: this.kubeconfig, keysDir: this.#keysDir, server },
      { clock: realClock, log: stderrLog('keelson up'), signal: this.#closing.signal },
    )
  }

  /** New connections go by how the members are from now on. */
  heed(views: readonly MemberView[]): void {
    this.#views = views
  }

  close(): void {
    this.#closing.abort()
    this.#gateway.close()
  }

  /**
   * The first that serves and does not lead, so that a watch outlives the leader: all go there,
   * since the others may have to load first.
   */
  #rankOf(place: Place): number {
    const at = this.#places.indexOf(place)
    const view = this.#views[at]
    const standing = view?.state === 'serves' ? Number(view.leads) : 2
    return standing * this.#places.length + at
  }
}
