import { generateKeyPairSync } from 'node:crypto'
import type { Test } from 'tap'
import {
  SILENT_LOG,
  splitLines,
  type Clock,
  type MemberNetwork,
  type Random,
} from '../../../src/base/index.ts'
import { connect, type Client } from '../../../src/client/index.ts'
import { MEMBER_DEFAULTS, startMember } from '../../../src/store/member/index.ts'
import { realClock, realRandom, sha1 } from '../../../src/os/index.ts'
import {
  createApiServer,
  inMemoryTransport,
  readRanges,
  serveObjects,
  type ApiServerOptions,
  type ApiRequestPipeline,
} from '../../../src/kube/apiserver/index.ts'
import { MASTERS } from '../../../src/kube/apiserver/authn/user.ts'
import { ApiClient } from '../../../src/kube/client/api-client.ts'
import type { JsonObject } from '../../../src/proto/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import { localChannel, type RpcChannel, type RpcServiceTable } from '../../../src/rpc/index.ts'
import { CLUSTER_VERSION, createServices } from '../../../src/store/server/index.ts'
import { MemoryDisk } from '../../../src/verify/sim/index.ts'
import { freeAddress } from '../store/address.ts'
import { startLoneMember } from '../store/lone-member.ts'
import { temporaryDir } from '../processes.ts'

/** A program to be the store instead, as `etcd`. */
const FOREIGN = process.env['OBJECT_STORE']
const AT_ONCE = [0, 0] as const

const PEER = 'http://here:2380'

/** Nobody else is there. */
const ALONE: MemberNetwork = {
  serve: async () => ({ close: async () => {} }),
  connect: () => {
    throw new Error('a lone member has no peers')
  },
}

/** Is told of each call that the store has answered; where it throws, the answer is lost. */
export type OnAnswer = (path: string) => Promise<void>

/** The object API over HTTP, on a whole member of this process whose disk is memory. */
export async function startApi(
  t: Test,
  onAnswer?: OnAnswer,
  options: TestApiOptions = {},
): Promise<TestApi> {
  const { caller, load } = await startUnloaded(t, { ...options, onAnswer })
  await load()
  await caller.call('POST', '/api/v1/namespaces', { metadata: { name: 'default' } })
  return caller
}

/** What may be other than usual. */
interface TestApiOptions {
  readonly onAnswer?: OnAnswer | undefined
  /** Delays each message of the store's watches, so that the cache lags. */
  readonly beforeEvent?: () => Promise<void>
  readonly host?: string
  /** A resource that gets a store of its own, as `/secrets`. */
  readonly elsewhere?: string
  readonly wallTime?: () => number
  readonly prepare?: () => Promise<void>
  readonly limits?: ApiServerOptions['limits']
  readonly audit?: ApiServerOptions['audit']
  readonly admission?: ApiServerOptions['admission']
  /** Whether its store, which is then always ours, takes it at its word for who asks. */
  readonly isTrusted?: boolean
  /** Of services: their networks and the ports of nodes. */
  readonly ranges?: Parameters<typeof readRanges>
  /** By what servers know it that serve a part of the API. */
  readonly frontProxy?: { readonly cert: string; readonly key: string }
}

/** An API, and what it stands on. */
interface UnloadedApi {
  readonly caller: TestApi
  readonly load: () => Promise<void>
  /** Stops the watch cache, which is stale from then on. */
  readonly freeze: () => void
  /** Another way to its store. */
  readonly openStore: OpenStore
}

/** The same before it has read what is in the store, which `load` has it do. */
export async function startUnloaded(
  t: Test,
  {
    onAnswer = async () => {},
    beforeEvent,
    host = '127.0.0.1',
    elsewhere,
    wallTime = Date.now,
    prepare = async () => {},
    limits,
    audit,
    admission,
    isTrusted,
    ranges = [],
    frontProxy = { cert: '', key: '' },
  }: TestApiOptions = {},
): Promise<UnloadedApi> {
  const clock = { ...realClock, wallTime }
  const random = realRandom()
  const log = SILENT_LOG
  const openStore = await openApiStore(t, isTrusted === undefined ? FOREIGN : undefined)
  const openChannel = (): RpcChannel => {
    const channel = openStore(isTrusted ?? true)
    return {
      stream: (method, options) => {
        const stream = channel.stream(method, options)
        return beforeEvent === undefined ? stream : delayed(stream, beforeEvent)
      },
      close: () => channel.close(),
      unary: async (method, request, options) => {
        const reply = await channel.unary(method, request, options)
        await onAnswer(method.path)
        return reply
      },
    }
  }
  const client = connect({ endpoints: ['127.0.0.1:1'], openChannel, clock, random, log })
  const overrides = new Map<string, Client>()
  if (elsewhere !== undefined) {
    const openOther = await openApiStore(t, FOREIGN)
    const other = connect({ endpoints: ['127.0.0.1:1'], openChannel: () => openOther(true) })
    overrides.set(elsewhere, other)
  }
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const {
    api,
    main: here,
    places,
  } = createApiServer({
    client,
    overrides,
    clock,
    random,
    log,
    tokenKey: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    ranges: readRanges(...ranges),
    frontProxy: () => frontProxy,
    prepare,
    limits,
    audit,
    admission,
  })
  const place = { at: { host, port: 0 }, tls: undefined, log }
  const server = await serveObjects(api, place)
  t.teardown(async () => {
    await server.close()
    for (const one of places) {
      one.registry.close()
      one.client.close()
    }
  })
  return {
    caller: new TestApi(server.url, api),
    load: async () => {
      await Promise.all(places.map(({ registry }) => registry.open()))
    },
    freeze: () => here.registry.close(),
    openStore,
  }
}

function delayed<Stream extends AsyncIterable<unknown>>(stream: Stream, wait: () => Promise<void>) {
  const messages = { [Symbol.asyncIterator]: stream[Symbol.asyncIterator].bind(stream) }
  return Object.assign(stream, {
    async *[Symbol.asyncIterator]() {
      for await (const message of messages) yield await wait().then(() => message)
    },
  })
}

type OpenStore = (isTrusted?: boolean) => RpcChannel

async function openApiStore(t: Test, program: string | undefined): Promise<OpenStore> {
  if (program === undefined) {
    const { services, stop } = await startMemoryMember(realClock, realRandom())
    t.teardown(stop)
    return (isTrusted) => localChannel(services, isTrusted)
  }
  const hasty = ['--heartbeat-interval=20', '--election-timeout=100']
  const { url } = await startLoneMember(t, program, temporaryDir(t), await freeAddress(), hasty)
  return () => {
    const channel = http2Engine.connect(url)
    t.teardown(() => channel.close())
    return channel
  }
}

/** Starts a store of one member, whose disk is memory. */
export async function startMemoryMember(
  clock: Clock,
  random: Random,
): Promise<{ readonly services: RpcServiceTable; readonly stop: () => Promise<void> }> {
  const log = SILENT_LOG
  const disk = new MemoryDisk({ clock, random, writeMs: AT_ONCE, syncMs: AT_ONCE })
  const world = { clock, random, log, disk, network: ALONE, sha1 }
  const fail = (error: Error): void => {
    throw error
  }
  const options = {
    ...MEMBER_DEFAULTS,
    clusterVersion: CLUSTER_VERSION,
    name: 'm',
    initialCluster: `m=${PEER}`,
    listenPeerUrls: [PEER],
    initialAdvertisePeerUrls: [PEER],
    advertiseClientUrls: [],
  }
  const member = await startMember(world, options, fail)
  const services = createServices(member, {
    onFatal: fail,
    passwordHasher: { hash: async (word) => word, matches: async (word, hash) => word === hash },
  })
  return { services, stop: () => member.stop() }
}

/** An object, or the `Status` that came instead. */
export type Reply = JsonObject & { readonly code?: number; readonly message?: string }

/** Whoever asks the API, without a library between. */
export class ApiCaller {
  readonly url: string

  constructor(url: string) {
    this.url = url
  }

  async call(
    method: string,
    path: string,
    body?: unknown,
    type = 'application/json',
  ): Promise<Reply> {
    const text = body === undefined || typeof body === 'string' ? body : JSON.stringify(body)
    return (await (await this.send(method, path, text, { 'content-type': type })).json()) as Reply
  }

  /** The same with any body and headers, answered as it comes. */
  send(
    method: string,
    path: string,
    body?: string | Uint8Array<ArrayBuffer>,
    headers: Readonly<Record<string, string>> = {},
  ): Promise<Response> {
    return fetch(this.url + path, {
      method,
      headers: { 'user-agent': 'test/1', ...headers },
      ...(body === undefined ? {} : { body }),
    })
  }

  /** The events of a watch, read one after another. */
  async watch(path: string): Promise<() => Promise<JsonObject>> {
    const { body } = await fetch(this.url + path)
    if (body === null) throw new Error('a watch has a body')
    // Lock the body now: fetch cancels an unlocked one when its Response is garbage-collected.
    const lines = splitLines(body[Symbol.asyncIterator]())
    return async () => JSON.parse(String((await lines.next()).value)) as JsonObject
  }
}

/** A caller of an API server in this process, which can also be reached without HTTP. */
export class TestApi extends ApiCaller {
  readonly server: ApiRequestPipeline

  constructor(url: string, server: ApiRequestPipeline) {
    super(url)
    this.server = server
  }

  /** An in-memory client whose user and user agent are `name`; an administrator by default. */
  client(name = 'test', groups: readonly string[] = [MASTERS]): ApiClient {
    const transport = inMemoryTransport(this.server, { name, groups })
    return new ApiClient({ transport, clock: realClock, name })
  }
}
