import { spawn, type ChildProcess } from 'node:child_process'
import { Agent, request } from 'node:http'
import { connect } from 'node:net'
import { freePort } from '../../../src/os/index.ts'
import { MAIN } from '../../../src/os/program/program-path.ts'
import { until } from '../../harness/until.ts'

/** A shared buffer for data that is received but never read. */
const UNREAD = new Uint8Array(64 << 10)

/** The Kubernetes API as a separate process on a store, without controllers. */
export class ObjectProcess {
  readonly #child: ChildProcess
  readonly #url: string
  readonly #agent = new Agent({ keepAlive: true, maxSockets: Infinity })

  private constructor(child: ChildProcess, url: string) {
    this.#child = child
    this.#url = url
  }

  /** Starts the process and resolves when it is ready. */
  static async start(store: string): Promise<ObjectProcess> {
    const url = `http://127.0.0.1:${await freePort()}`
    const flags = [`--etcd-servers=${store}`, `--listen-url=${url}`, '--no-controllers']
    const command = [MAIN, 'object', 'serve', ...flags]
    const child = spawn(process.execPath, command, { stdio: 'ignore' })
    const started = new ObjectProcess(child, url)
    await until('the API is ready', () => started.isReady())
    return started
  }

  get pid(): number {
    return this.#child.pid ?? 0
  }

  async isReady(): Promise<boolean> {
    return this.call('GET', '/readyz').then(
      () => true,
      () => false,
    )
  }

  /** Returns the response body. Rejects on an error status. */
  async call(method: string, path: string, body = '', accept = '*/*'): Promise<Buffer> {
    const type = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json'
    const headers = { accept, 'content-type': type, 'content-length': body.length }
    return new Promise((resolve, reject) => {
      const options = { method, headers, agent: this.#agent }
      request(new URL(path, this.#url), options, (response) => {
        const pieces: Buffer[] = []
        response.on('data', (piece: Buffer) => pieces.push(piece)).once('error', reject)
        response.once('end', () => {
          const answer = Buffer.concat(pieces)
          if ((response.statusCode ?? 500) < 400) resolve(answer)
          else reject(new Error(`${method} ${path}: ${answer.toString().slice(0, 500)}`))
        })
      })
        .once('error', reject)
        .end(body)
    })
  }

  /** Resolves when the watch has started. `onData` receives each chunk. */
  watch(path: string, onData: (bytes: Buffer) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      const watching = request(new URL(path, this.#url), { agent: this.#agent }, (response) => {
        response.on('data', onData).once('error', () => undefined)
        if (response.statusCode === 200) resolve()
        else reject(new Error(`GET ${path}: HTTP status ${response.statusCode}`))
      })
      watching.once('error', reject).end()
    })
  }

  /**
   * Like {@link watch}, but only signals that data arrived. Parsing for thousands of watchers would
   * take CPU from the server, which shares this machine.
   */
  listen(path: string, onData: () => void): Promise<void> {
    const { hostname: host, port } = new URL(this.#url)
    return new Promise((resolve, reject) => {
      const callback = (): boolean => {
        resolve()
        onData()
        return true
      }
      connect({ host, port: Number(port), onread: { buffer: UNREAD, callback } })
        .once('error', reject)
        .write(`GET ${path} HTTP/1.1\r\nhost: ${host}\r\n\r\n`)
    })
  }

  end(): void {
    this.#agent.destroy()
    this.#child.kill('SIGKILL')
  }
}
