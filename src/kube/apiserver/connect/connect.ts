import type { ApiContext } from '../context.ts'
import type { ApiResponse } from '../http/message.ts'
import type { Call } from '../http/request.ts'
import { podLog } from './pod-logs.ts'
import { podStream } from './pod-streams.ts'
import { proxy } from './proxy.ts'

/** Serves the subresources that lead into the cluster: log, exec, attach, portforward and proxy. */
export function serveConnect(context: ApiContext, call: Call, url: URL): Promise<ApiResponse> {
  const { subresource } = call.target
  if (subresource === 'proxy') return proxy(context, call, url)
  return subresource === 'log' ? podLog(context, call) : podStream(context, call)
}
