import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { errorText } from '../../base/index.ts'
import { LOCAL_DRIVER, type VolumePoolFlags } from '../../kube/addons/local-volumes/names.ts'
import { RestorePointServer } from '../../kube/addons/local-volumes/restores/point-server.ts'
import type { RestorePointRequest } from '../../kube/addons/local-volumes/restores/requests.ts'
import { sharedStorage, type LocalVolumeStorage } from '../../kube/addons/local-volumes/storage.ts'
import type { KubeClientDeps } from '../../kube/client/deps.ts'
import { readMessage } from '../../kube/node/csi/relay.ts'

/** The parts of an agent that the requests about its points use. */
export interface RestorePointDeps {
  readonly deps: KubeClientDeps
  readonly nodeName: string
  readonly flags: VolumePoolFlags & { readonly rootDir: string }
}

const servers = new WeakMap<LocalVolumeStorage, RestorePointServer>()

/** Answers `POST /volume-points`. A refusal is in the answer, where a lost connection cannot be. */
export async function answerPoints(
  parts: RestorePointDeps,
  request: IncomingMessage,
): Promise<object> {
  const message = (await readMessage(request)) as RestorePointRequest
  const dir = join(parts.flags.rootDir, 'plugins', LOCAL_DRIVER)
  const storage = await sharedStorage({ ...parts, dir })
  const server = servers.getOrInsertComputed(
    storage,
    () => new RestorePointServer(storage, parts.deps.signal),
  )
  return server.answer(message).catch((error: unknown) => ({ error: errorText(error) }))
}
