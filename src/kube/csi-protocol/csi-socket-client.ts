import { decode, encode } from '../../proto/tables/index.ts'
import { RpcError, UnixSocketGrpcClient } from '../../rpc/grpc-js/unix/index.ts'
import { CsiError, type CsiClient, type CsiMethod } from './driver.ts'
import type { Methods } from './generated/messages.ts'
import * as tables from './generated/schemas.ts'

/** The kubelet's limit for a call to a driver. */
const CALL_TIMEOUT_MS = 120_000

/** Calls a driver on its unix socket. It connects on first use, and when the driver returns. */
export class CsiSocketClient implements CsiClient {
  readonly #client: UnixSocketGrpcClient
  readonly #timeoutMs: number

  constructor(socketPath: string, timeoutMs: number = CALL_TIMEOUT_MS) {
    this.#client = new UnixSocketGrpcClient(socketPath.replace(/^unix:\/\//, ''), {})
    this.#timeoutMs = timeoutMs
  }

  async call<M extends CsiMethod>(
    method: M,
    request: Methods[M]['request'],
  ): Promise<Methods[M]['response']> {
    const [service, requestType, responseType] = tables.methodRows[method]
    const options = { timeoutMs: this.#timeoutMs, signal: undefined }
    const reply = await this.#client
      .unary(`/${service}/${method}`, encode(tables, requestType, request), options)
      .catch((error: unknown) => {
        throw error instanceof RpcError ? new CsiError(error.code, error.message) : error
      })
    return decode(tables, responseType, reply)
  }

  close(): void {
    this.#client.close()
  }
}
