import { ApiClient, withParameter } from '../../client/api-client.ts'
import { KubeClient, type KubeClientRequests } from '../../client/kube-client.ts'
import type { KubeTransport } from '../../client/transport.ts'
import { realClock } from '../../../os/index.ts'

const SECRETS = /^\/api\/v1\/(namespaces\/[^/]+\/)?secrets\b/
const TABLE = 'application/json;as=Table;g=meta.k8s.io;v=v1'

/** A client of the real cluster. Its writes are dry runs, and it gets Secrets only as tables. */
export function realCluster(transport: KubeTransport): KubeClient {
  // Metadata would not do: `kubectl apply` copies the values into an annotation.
  const withoutValues: KubeTransport = (request) => {
    if (!SECRETS.test(request.path)) return transport(request)
    const path = withParameter(request.path, 'includeObject=None')
    return transport({ ...request, path, headers: { ...request.headers, accept: TABLE } })
  }
  return dryRuns(new ApiClient({ transport: withoutValues, clock: realClock, name: 'keelson' }))
}

/** A client whose writes store nothing. */
export function dryRuns(api: KubeClientRequests): KubeClient {
  return new KubeClient({
    call: (method, path, body, type) => {
      if (method === 'GET') return api.call(method, path)
      // The body of a DELETE replaces the options in its query.
      const options = method === 'DELETE' ? { ...body, dryRun: ['All'] } : body
      return api.call(method, withParameter(path, 'dryRun=All'), options, type)
    },
    watch: (...args) => api.watch(...args),
  })
}
