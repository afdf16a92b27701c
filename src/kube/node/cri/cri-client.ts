import { decode, encode } from '../../../proto/tables/index.ts'
import {
  RpcError,
  UnixSocketGrpcClient,
  type UnixGrpcCallOptions,
} from '../../../rpc/grpc-js/unix/index.ts'
import type { Envelope, Methods } from './generated/messages.ts'
import * as tables from './generated/schemas.ts'

/** The kubelet's limit for a call to the runtime. */
export const CALL_TIMEOUT_MS = 120_000

/** The namespace of containerd that holds all that CRI makes. */
export const CRI_NAMESPACE = 'k8s.io'

/** The methods of CRI's runtime and image services, and of containerd's containers and leases. */
export type CriMethod = Exclude<keyof Methods, 'Subscribe'>

/** Calls a container runtime. It connects on first use, and again when the runtime returns. */
export class CriClient {
  readonly socketPath: string
  readonly #client: UnixSocketGrpcClient

  constructor(socketPath: string) {
    this.socketPath = socketPath.replace(/^unix:\/\//, '')
    this.#client = new UnixSocketGrpcClient(this.socketPath, {
      'containerd-namespace': CRI_NAMESPACE,
    })
  }

  /** Rejects with an `RpcError`, at once if the runtime is down. Times out after 2 minutes. */
  async call<M extends CriMethod>(
    method: M,
    request: Methods[M]['request'],
    options: Partial<UnixGrpcCallOptions> = {},
  ): Promise<Methods[M]['response']> {
    const [service, requestType, responseType] = tables.methodRows[method]
    const reply = await this.#client.unary(
      `/${service}/${method}`,
      encode(tables, requestType, request),
      {
        timeoutMs: options.timeoutMs ?? CALL_TIMEOUT_MS,
        signal: options.signal,
      },
    )
    return decode(tables, responseType, reply)
  }

  /** Follows containerd's events that match one of the filters. Resolves with why they ended. */
  subscribe(
    filters: readonly string[],
    onEvent: (event: Envelope) => void,
    signal: AbortSignal,
  ): Promise<Error> {
    const [service, requestType, responseType] = tables.methodRows.Subscribe
    const onReply = (reply: Buffer): void => onEvent(decode(tables, responseType, reply))
    const request = encode(tables, requestType, { filters })
    return this.#client.follow(`/${service}/Subscribe`, request, onReply, signal)
  }

  close(): void {
    this.#client.close()
  }
}

/** Whether a call failed with this gRPC status. */
export function hasStatus(error: unknown, code: RpcError['code']): boolean {
  return error instanceof RpcError && error.code === code
}
