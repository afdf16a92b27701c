// Passes the fence's log on: each line to the agent's log, and each kill to the API as Events.
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { errorText, sleep } from '../../../../base/index.ts'
import { textOrEmpty } from '../../../../os/index.ts'
import { Event, PersistentVolumeClaim, Pod } from '../../../api/generated/core.ts'
import { FENCED } from '../../../api/objects/local-volumes.ts'
import type { Resource } from '../../../api/objects/resource.ts'
import { VolumePlacement } from '../../../api/objects/volume-placement.ts'
import { timeText } from '../../../api/times.ts'
import type { KubeClientDeps } from '../../../client/deps.ts'
import { hasStatus } from '../../../client/kube-client.ts'
import {
  GUARDS_DIR,
  LOG_FILE,
  parseRecord,
  writeWhole,
  type VolumeFenceKillRecord,
} from './guard-files.ts'

/** How many bytes of the log have been passed on, also by earlier agents. */
const REPORTED_FILE = join(GUARDS_DIR, 'fence.reported')
const RETRY_MS = 2000

interface FencedPodRef {
  readonly namespace?: string | undefined
  readonly name: string
  readonly uid: string
}

/**
 * The fence kills when the node is cut off or its agent is down. So its Events wait for the API as
 * long as it takes, which those of an `EventRecorder` do not.
 */
export class VolumeFenceEventReporter {
  readonly #deps: KubeClientDeps
  readonly #nodeName: string
  readonly #pods: () => readonly Pod[]
  #readBytes = Number(textOrEmpty(REPORTED_FILE))
  #queue: Promise<void> = Promise.resolve()

  constructor(deps: KubeClientDeps, nodeName: string, pods: () => readonly Pod[]) {
    this.#deps = deps
    this.#nodeName = nodeName
    this.#pods = pods
  }

  /** Call it at the start and when a pod has changed. The fence logs a kill before the pod ends. */
  check(): void {
    if ((statSync(LOG_FILE, { throwIfNoEntry: false })?.size ?? 0) <= this.#readBytes) return
    const { log } = this.#deps
    const lines = readFileSync(LOG_FILE).subarray(this.#readBytes).toString().split('\n')
    for (const line of lines.slice(0, -1)) {
      const end = (this.#readBytes += Buffer.byteLength(line) + 1)
      const { time, level, message, kill } = parseRecord(line)
      const pod = this.#pods().find(({ metadata }) => metadata.uid === kill?.podUid)?.metadata
      log[level](message, { at: time, volume: kill?.volume, pod: pod?.name ?? kill?.podUid })
      this.#queue = this.#queue
        .then(async () => {
          if (kill && !kill.isRepeat) await this.#report(kill, Date.parse(time ?? ''), pod)
          writeWhole(REPORTED_FILE, String(end))
        })
        .catch((error: unknown) => {
          log.debug("cannot pass the fence's log on", { error: errorText(error) })
        })
    }
  }

  /** After a failover the pod may be gone, and only the claim is told. */
  async #report(
    kill: VolumeFenceKillRecord,
    time: number,
    known: FencedPodRef | undefined,
  ): Promise<void> {
    const { client, clock, signal } = this.#deps
    for (; ; await sleep(clock, RETRY_MS, signal)) {
      signal.throwIfAborted()
      try {
        const pod = known ?? (await this.#findPod(kill.podUid))
        const message = killText(this.#nodeName, pod?.name ?? kill.podUid)
        if (pod !== undefined) await this.#create(Pod, pod, time, message)
        const claim = (await client.get(VolumePlacement, { name: kill.volume }))?.spec.claim
        if (claim !== undefined) await this.#create(PersistentVolumeClaim, claim, time, message)
        return
      } catch (error) {
        // The namespace is gone, or is being deleted.
        if (hasStatus(error, 400, 403, 404, 422)) return
      }
    }
  }

  /** An agent that has just started does not know its pods yet. */
  async #findPod(uid: string): Promise<FencedPodRef | undefined> {
    const fieldSelector = `spec.nodeName=${this.#nodeName}`
    const { items } = await this.#deps.client.list(Pod, { fieldSelector })
    return items.find(({ metadata }) => metadata.uid === uid)?.metadata
  }

  /** The name follows from the time of the kill, so a second attempt makes no second Event. */
  async #create(
    resource: Resource,
    about: FencedPodRef,
    time: number,
    message: string,
  ): Promise<void> {
    const { apiVersion, kind } = resource
    const { namespace, name, uid } = about
    const stem = name.slice(0, 200).replace(/[.-]+$/, '')
    const nanos = BigInt(time) * 1_000_000n + BigInt(resource === Pod ? 0 : 1)
    const event = {
      metadata: { namespace, name: `${stem}.${nanos.toString(16)}` },
      involvedObject: { apiVersion, kind, namespace, name, uid },
      type: 'Warning' as const,
      reason: FENCED,
      message,
      count: 1,
      firstTimestamp: timeText(time),
      lastTimestamp: timeText(time),
      source: { component: 'kubelet', host: this.#nodeName },
      reportingComponent: 'kubelet',
      reportingInstance: this.#nodeName,
    }
    await this.#deps.client.create(Event, event).catch((error: unknown) => {
      if (!hasStatus(error, 409)) throw error
    })
  }
}

function killText(node: string, pod: string): string {
  return (
    `The fence on ${node} killed the pod ${pod}, so that it could not write at the same time ` +
    "as a pod on the replica's node. The node's lease of the volume had expired: " +
    "its agent was down or hung, or reached neither the replica's node nor the API."
  )
}
