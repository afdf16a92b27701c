import { ClientError, type Client, type Login, type WireCallOptions } from '../../client/index.ts'
import type { Log } from '../../base/index.ts'
import type { Encodable, Method } from '../../proto/index.ts'
import { RpcError } from '../../rpc/index.ts'
import { askPassword } from './ask-password.ts'
import { clientLog } from './client-log.ts'
import {
  discover,
  openConnection,
  type CtlConnection,
  type CtlDeps,
  type CtlDialedEndpoint,
} from './connection.ts'
import { CtlError, type CtlExitCodeName } from './ctl-error.ts'
import { callFailure, statusText } from './failure.ts'
import { globalsText, type CtlGlobalFlags } from './args/globals.ts'
import { choiceHint } from './args/word-hints.ts'
import type { CtlIo } from './io.ts'
import { printHints } from './hints/print-hints.ts'
import { joinLines, type CtlOutputLine } from './output/line.ts'
import { FORMS, render, type CtlOutputFormat, type CtlResponseView } from './output/view.ts'

/** The default request size limit of etcd's Go client. */
const REQUEST_BYTES_MAX = 2 * 1024 * 1024

/** Call options, and how a failure of the call is reported. */
export interface CtlCallOptions extends WireCallOptions {
  readonly failure?: CtlExitCodeName
  /** Wraps the server's error message. */
  readonly says?: (text: string) => string
}

/** A command's context: the global flags, the connection to the cluster, and the output. */
export class CommandContext {
  readonly io: CtlIo
  readonly deps: CtlDeps
  readonly #log: Log
  readonly #readGlobals: () => CtlGlobalFlags
  /** By URL. */
  readonly #dialed = new Map<string, CtlDialedEndpoint>()
  #globals: CtlGlobalFlags | undefined
  #connection: Promise<CtlConnection> | undefined
  #login: Promise<Login | undefined> | undefined

  constructor(io: CtlIo, readGlobals: (log: Log) => CtlGlobalFlags, deps: CtlDeps) {
    this.io = io
    this.#log = clientLog(io, deps.clock)
    this.#readGlobals = () => readGlobals(this.#log)
    this.deps = { ...deps, onDial: (endpoint) => this.#dialed.set(endpoint.url, endpoint) }
  }

  /** The global flags. Read lazily, so that offline commands do not warn of bad variables. */
  get globals(): CtlGlobalFlags {
    return (this.#globals ??= this.#readGlobals())
  }

  /** The shared connection. Prompts for a password if the flags name a user without one. */
  connection(): Promise<CtlConnection> {
    return (this.#connection ??= this.connect())
  }

  /** Opens an additional connection, which the caller must close. */
  async connect(): Promise<CtlConnection> {
    // Reject an unknown output format before any request changes the cluster.
    readForm(this.globals)
    this.#login ??= readLogin(this.io, this.globals)
    const target = { ...this.globals, endpoints: await this.endpoints() }
    const { debug } = this.globals
    if (debug) this.io.warn(globalsText(this.globals))
    return openConnection(target, await this.#login, {
      ...this.deps,
      ...(debug && { log: this.#log }),
    })
  }

  async client(): Promise<Client> {
    return (await this.connection()).client
  }

  /** The endpoints as typed or discovered, which is also how output shows them. */
  async endpoints(): Promise<readonly string[]> {
    const { discoverySrv, discoverySrvName, insecureDiscovery, endpoints } = this.globals
    if (discoverySrv !== '') return discover(discoverySrv, discoverySrvName, insecureDiscovery)
    // Scripts that build the list often leave a trailing comma.
    return endpoints.map((endpoint) => endpoint.trim()).filter((endpoint) => endpoint !== '')
  }

  /** Makes one call. On failure, throws CtlError with etcdctl's message. */
  async call<Req, Res>(
    method: Method<Req, Res>,
    request: Encodable<Req>,
    { failure, says, endpoint, ...options }: CtlCallOptions = {},
  ): Promise<Res> {
    const { client, urlOf } = await this.connection()
    try {
      const { maxRequestBytes, maxRecvBytes } = this.globals
      checkSize(
        'trying to send',
        method.request.size(request),
        maxRequestBytes || REQUEST_BYTES_MAX,
      )
      const at = endpoint === undefined ? undefined : urlOf(endpoint)
      const reply = await client.call(method, request, { ...options, endpoint: at })
      if (maxRecvBytes > 0)
        checkSize('received', method.response.size(reply as Encodable<Res>), maxRecvBytes)
      return reply
    } catch (error) {
      const facts = { method: method.path, attempt: 0, error: statusText(error) }
      this.#log.warn('retrying of unary invoker failed', facts)
      throw callFailure(error, failure, says)
    }
  }

  /** Prints a view in the format selected by `--write-out`. */
  async show(view: CtlResponseView): Promise<void> {
    await this.io.write(await render(view, readForm(this.globals)))
  }

  /** Prints lines that are the same in every output format. */
  async say(...lines: readonly CtlOutputLine[]): Promise<void> {
    await this.io.write(joinLines(lines))
  }

  /** Prints the cause of an error, and the way out. */
  explain(error: unknown): Promise<void> {
    return printHints(this.io, error, [...this.#dialed.values()])
  }

  /** Prints why the endpoints do not answer a call that goes on trying. */
  async explainSilence(): Promise<void> {
    await this.explain(new ClientError('unavailable', 'no endpoint has answered yet'))
  }

  async close(): Promise<void> {
    const connection = await this.#connection?.catch(() => undefined)
    connection?.client.close()
  }
}

function readForm({ writeOut }: CtlGlobalFlags): CtlOutputFormat {
  const form = FORMS.find((each) => each === writeOut)
  if (form !== undefined) return form
  const hint = choiceHint('--write-out', writeOut, FORMS)
  throw new CtlError('badFeature', 'unsupported output format', { hint })
}

function checkSize(what: string, size: number, most: number): void {
  if (size <= most) return
  throw new RpcError('ResourceExhausted', `${what} message larger than max (${size} vs. ${most})`)
}

/** Builds credentials from the flags, and prompts for a missing password. */
export async function readLogin(
  io: CtlIo,
  { user, password, authJwtToken }: Pick<CtlGlobalFlags, 'user' | 'password' | 'authJwtToken'>,
  prompt = 'Password: ',
): Promise<Login | undefined> {
  if (authJwtToken !== '') return { token: authJwtToken }
  if (user === '') return undefined
  if (password !== '') return { user, password }
  const [, name = user, given] = /^([^:]*):(.*)$/s.exec(user) ?? []
  return { user: name, password: given ?? (await askPassword(io, prompt)) }
}
