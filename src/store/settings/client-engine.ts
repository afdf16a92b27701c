import type { RpcEngine } from '../../rpc/index.ts'
import type { MemberSettings } from './member-settings.ts'

/** Imports only the selected engine: loading both adds 0.2 s to the start. */
export async function loadEngine(flags: MemberSettings): Promise<RpcEngine> {
  if (flags.rpcEngine === 'grpc-js') {
    return (await import('../../rpc/grpc-js/index.ts')).grpcJsEngine
  }
  return (await import('../../rpc/http2/index.ts')).http2Engine
}
