import { Pod } from '../../api/generated/core.ts'
import type { InformerIndex } from '../../client/cache/informer-cache.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import type { GatewayConditionProblem } from '../gateway-api/conditions.ts'
import { PROXY_NAMESPACE } from './names.ts'
import { proxyNameOf } from './proxy-objects.ts'

const IMAGE_FAILURES = new Set(['ErrImagePull', 'ImagePullBackOff', 'InvalidImageName'])

const BY_PROXY: InformerIndex<Pod> = {
  resource: Pod,
  termsOf: (pod) => [proxyNameOf(pod)].filter((name) => name !== undefined),
}

/** Says that a proxy's pod cannot get its image. Its own Events lie where users do not look. */
export function missingImageOf(
  view: InformerCacheReader,
  proxy: string,
): GatewayConditionProblem | undefined {
  const stuck = view
    .find(BY_PROXY, proxy)
    .flatMap(({ status }) => status.containerStatuses ?? [])
    .find(({ state }) => IMAGE_FAILURES.has(state?.waiting?.reason ?? ''))
  if (stuck === undefined) return undefined
  const message = `the proxy ${PROXY_NAMESPACE}/${proxy} cannot pull its image ${stuck.image}`
  return { reason: 'ProxyImageMissing', message }
}
