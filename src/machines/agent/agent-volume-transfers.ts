import { existsSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { join } from 'node:path'
import { errorText, sleep } from '../../base/index.ts'
import { reviveFences } from '../../kube/addons/local-volumes/fence/process-fence.ts'
import type { NodeVolumeRunnerManager } from '../../kube/addons/local-volumes/node-volumes.ts'
import { RECORDS_DIR, type VolumePoolFlags } from '../../kube/addons/local-volumes/names.ts'
import { Node } from '../../kube/api/generated/core.ts'
import { LOCAL_DRIVER } from '../../kube/api/objects/local-volumes.ts'
import { isRevoked, shownCertificate } from '../../kube/api/objects/revocations.ts'
import { isRecovering } from '../../kube/api/objects/volume-phase.ts'
import { involves, VolumePlacement } from '../../kube/api/objects/volume-placement.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import type { KubeComponentDeps } from '../../kube/client/cache/informers.ts'
import { HttpError } from '../../kube/node/streams/agent-api.ts'
import { REVOCATION_LIST } from '../../kube/client/revocation-list.ts'

/** A machine kills its agent if a stop takes much longer. */
const STOP_MS = 3000
const FLUSH_MS = 10_000
const RETRY_MS = 5000

/** Where an agent has its volumes, and how it proves its name to other agents. */
export interface VolumeTransferSetup {
  readonly nodeName: string
  readonly rootDir: string
  readonly flags: VolumePoolFlags
  readonly access: ApiServerConnectionConfig | undefined
}

/** An agent's part in moves and copies. The code is loaded once a placement has named the node. */
export class AgentVolumeTransfers {
  readonly #deps: KubeComponentDeps
  readonly #setup: VolumeTransferSetup
  #volumes: Promise<NodeVolumeRunnerManager> | undefined
  #isShuttingDown = false

  constructor(deps: KubeComponentDeps, setup: VolumeTransferSetup) {
    this.#deps = deps
    this.#setup = setup
    reviveFences()
    // A restored store may have forgotten all volumes of this node, and must learn of them.
    const hasRecords = existsSync(join(setup.rootDir, 'plugins', LOCAL_DRIVER, RECORDS_DIR))
    if (hasRecords) this.#volumes = this.#load()
    deps.informers.of(VolumePlacement).subscribe((now) => {
      const hasPart = now !== undefined && (involves(now, setup.nodeName) || isRecovering(now))
      if (hasPart) this.#volumes ??= this.#load()
    })
  }

  /** Answers `POST /volume-transfers`. */
  async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (this.#volumes === undefined) throw new HttpError(403, 'Forbidden')
    await (await this.#volumes).serve(request, response)
  }

  /** Call it after the pods were stopped for a shutdown. The copies then get the last writes. */
  async onShutdown(havePodsEnded: boolean): Promise<void> {
    this.#isShuttingDown = true
    await this.#within(FLUSH_MS, (volumes) => volumes.flush(havePodsEnded))
  }

  async stop(): Promise<void> {
    await this.#within(STOP_MS, (volumes) => volumes.withdraw(this.#isShuttingDown))
    await this.#within(0, async (volumes) => volumes.stop())
  }

  async #within(
    ms: number,
    work: (volumes: NodeVolumeRunnerManager) => Promise<void>,
  ): Promise<void> {
    if (this.#volumes) await Promise.race([this.#volumes.then(work), sleep(this.#deps.clock, ms)])
  }

  async #load(): Promise<NodeVolumeRunnerManager> {
    const deps = this.#deps
    const { nodeName, rootDir, flags, access } = this.#setup
    const dir = join(rootDir, 'plugins', LOCAL_DRIVER)
    try {
      const { sharedStorage } = await import('../../kube/addons/local-volumes/storage.ts')
      const { NodeVolumeRunnerManager } =
        await import('../../kube/addons/local-volumes/node-volumes.ts')
      const revocations = deps.informers.of(REVOCATION_LIST).cache
      return new NodeVolumeRunnerManager(
        deps,
        await sharedStorage({ nodeName, dir, deps, flags }),
        {
          access,
          nodeOf: (name) => deps.informers.of(Node).cache.get(name),
          isRevoked: (shown) =>
            revocations.list().some(({ data = {} }) => isRevoked(shownCertificate(shown), data)),
        },
      )
    } catch (error) {
      deps.log.warn('cannot open the local volumes; retrying', { error: errorText(error) })
      return sleep(deps.clock, RETRY_MS).then(() => this.#load())
    }
  }
}
