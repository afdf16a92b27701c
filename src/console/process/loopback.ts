import { ApiListener } from '../../kube/control-plane/api-listener.ts'

/** The port of a console on loopback, unless another is asked for. */
export const CONSOLE_PORT = 8379

/** Listens on a loopback port; 0 means any. Rejects if it is in use. */
export function listenOnLoopback(port: number): Promise<ApiListener> {
  return ApiListener.listen(`http://127.0.0.1:${port}`)
}

/** Listens on the default port, or with a warning on a free one. */
export function listenOnDefaultPort(warn: (text: string) => void): Promise<ApiListener> {
  return listenOnLoopback(CONSOLE_PORT).catch(async () => {
    const listener = await listenOnLoopback(0)
    warn(`port ${CONSOLE_PORT} is in use; the console uses port ${new URL(listener.url).port}`)
    return listener
  })
}
