import { join } from 'node:path'
import { endpointUrl, errorText } from '../../base/index.ts'
import { EndpointSlice } from '../../kube/api/generated/discovery.ts'
import type { ApiServerConnectionConfig } from '../../kube/client/access.ts'
import { Informer } from '../../kube/client/cache/informer.ts'
import { ApiServerFailover } from '../../kube/client/http/api-server-failover.ts'
import type { KubeClientDeps } from '../../kube/client/deps.ts'
import { realClock, realRandom, replaceFile, textOrEmpty } from '../../os/index.ts'
import {
  abortOnSignals,
  kubeLog,
  remoteDeps,
  type RemoteKubeDeps,
} from '../../kube/control-plane/process/remote-deps.ts'

const FILE = 'api-servers'
const SLICES = { namespace: 'default', labelSelector: 'kubernetes.io/service-name=kubernetes' }

/**
 * The dependencies of an agent, which SIGINT and SIGTERM stop. Its client fails over between the
 * endpoints of the Service `kubernetes`, and remembers them in `dir` for a start at which its own
 * server is down.
 */
export function failoverDeps(
  access: ApiServerConnectionConfig,
  dir: string,
  onServers?: (origins: readonly string[]) => void,
): RemoteKubeDeps {
  const basics = { log: kubeLog(), signal: abortOnSignals() }
  basics.log.info('connecting', { server: access.url })
  // Only the cluster's CA can tell whether an endpoint may be trusted.
  if (!access.url.startsWith('https:') || access.ca === undefined || access.skipsVerification) {
    return remoteDeps(access, 'kubelet', basics)
  }
  const failover = new ApiServerFailover(access, {
    ...basics,
    clock: realClock,
    random: realRandom(),
  })
  const deps = remoteDeps(access, 'kubelet', basics, failover.transport)
  followApiServers(deps, join(dir, FILE), (origins) => {
    failover.setServers(origins)
    onServers?.(origins)
  })
  return deps
}

/** Reports the origins that `file` holds, and then each new list, which it also writes there. */
export function followApiServers(
  deps: KubeClientDeps,
  file: string,
  onServers: (origins: readonly string[]) => void,
): void {
  let known = readOrigins(file)
  let saved = Promise.resolve()
  onServers(known)
  const slices = new Informer(EndpointSlice, deps, SLICES)
  const update = (): void => {
    const origins = [...new Set(slices.cache.list().flatMap(originsOf))].toSorted()
    if (origins.length === 0 || origins.join() === known.join()) return
    known = origins
    onServers(origins)
    saved = saved
      .then(() => replaceFile(file, Buffer.from(`${origins.join('\n')}\n`)))
      .catch((error: unknown) => {
        deps.log.warn('cannot save the list of API servers', { error: errorText(error) })
      })
  }
  void slices.synced.then(() => slices.subscribe(update))
}

/** The origins of the API servers that the agent of a directory remembers. */
export function knownApiServers(dir: string): readonly string[] {
  return readOrigins(join(dir, FILE))
}

function readOrigins(file: string): readonly string[] {
  return textOrEmpty(file)
    .split('\n')
    .filter((line) => line.startsWith('https://') && URL.canParse(line))
}

function originsOf({ endpoints, ports }: EndpointSlice): readonly string[] {
  const port = ports?.[0]?.port
  return (endpoints ?? []).flatMap(({ addresses }) => {
    const [address] = addresses ?? []
    const url = address === undefined || !port ? '' : endpointUrl(address, port, true)
    return URL.canParse(url) ? [new URL(url).origin] : []
  })
}
