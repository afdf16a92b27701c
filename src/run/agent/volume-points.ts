import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { errorText } from '../../base/index.ts'
import { LOCAL_DRIVER, type PoolFlags } from '../../kube/addons/local-volumes/names.ts'
import { PointServer } from '../../kube/addons/local-volumes/restores/point-server.ts'
import type { PointRequest } from '../../kube/addons/local-volumes/restores/requests.ts'
import { sharedStorage, type Storage } from '../../kube/addons/local-volumes/storage.ts'
import type { ClientDeps } from '../../kube/client/deps.ts'
import { readMessage } from '../../kube/node/csi/relay.ts'

/** The parts of an agent that the requests about its points use. */
export interface PointParts {
  readonly deps: ClientDeps
  readonly nodeName: string
  readonly flags: PoolFlags & { readonly rootDir: string }
}

const servers = new WeakMap<Storage, PointServer>()

/** Answers `POST /volume-points`. A refusal is in the answer, where a lost connection cannot be. */
export async function answerPoints(parts: PointParts, request: IncomingMessage): Promise<object> {
  const message = (await readMessage(request)) as PointRequest
  const dir = join(parts.flags.rootDir, 'plugins', LOCAL_DRIVER)
  const storage = await sharedStorage({ ...parts, dir })
  const server = servers.get(storage) ?? new PointServer(storage, parts.deps.signal)
  servers.set(storage, server)
  return server.answer(message).catch((error: unknown) => ({ error: errorText(error) }))
}
