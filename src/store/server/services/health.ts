import { ServingStatus } from '../../../proto/index.ts'
import { RpcError, type ServiceImplementation } from '../../../rpc/index.ts'

/** grpc.health.v1. The server as a whole (the empty service name) always reports SERVING. */
export function createHealthService(): ServiceImplementation<'grpc.health.v1.Health'> {
  const serving = { status: ServingStatus.SERVING }
  return {
    Check: ({ service }) => {
      if (service !== '') throw new RpcError('NotFound', 'unknown service')
      return serving
    },

    List: () => ({ statuses: new Map([['', serving]]) }),

    Watch: async ({ service }, replies, call) => {
      const known = service === ''
      replies.send(known ? serving : { status: ServingStatus.SERVICE_UNKNOWN })
      if (call.signal.aborted) return
      await new Promise<void>((resolve) => {
        call.signal.addEventListener('abort', () => resolve(), { once: true })
      })
    },
  }
}
