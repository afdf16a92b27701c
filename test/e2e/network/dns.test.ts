import { spawn } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import * as packet from 'dns-packet'
import { test, type Test } from 'tap'
import { seededRandom, SILENT_LOG } from '../../../src/base/index.ts'
import { ConfigMap, Namespace, Service } from '../../../src/kube/api/generated/core.ts'
import { EndpointSlice } from '../../../src/kube/api/generated/discovery.ts'
import { COREDNS_CUSTOM, KUBE_DNS } from '../../../src/kube/api/objects/cluster-dns.ts'
import type { KubeComponentDeps } from '../../../src/kube/client/cache/informers.ts'
import { findProgram, realClock } from '../../../src/os/index.ts'
import { DnsResponseCache } from '../../../src/kube/network/dns/dns-response-cache.ts'
import { runClusterDns } from '../../../src/kube/network/dns/cluster-dns.ts'
import { customDnsOf } from '../../../src/kube/network/dns/custom.ts'
import { followingChanges, nodeNameServersOf } from '../../../src/kube/network/dns/node-servers.ts'
import { DnsResponder } from '../../../src/kube/network/dns/responder.ts'
import { framed, framesOf } from '../../../src/kube/network/dns/wire.ts'
import { startApi } from '../../harness/api/api.ts'
import { httpClient } from '../../harness/api/http-client.ts'
import { promptly } from '../../harness/until.ts'
import { worldOf } from '../../harness/api/world.ts'
import { viewOf } from '../../../src/kube/client/cache/view.ts'
import { CUSTOM_ANSWERS, customData, UNSUPPORTED } from '../../kube/network/custom-dns.ts'

const HOST = '127.0.0.1'
const ZONE = { address: HOST, domain: 'cluster.local' }

/** A question, with `~` for `.default.svc.cluster.local`, and the summary of its response. */
const AS_COREDNS = {
  'A web~': 'NOERROR 10.0.0.50',
  'A WeB.Default.SVC.cluster.LOCAL': 'NOERROR 10.0.0.50',
  'AAAA web~': 'NOERROR soa',
  'MX web~': 'NOERROR soa',
  'A absent~': 'NXDOMAIN soa',
  'AAAA absent~': 'NXDOMAIN soa',
  'A web.default.svc~': 'NXDOMAIN soa',
  'A web.cluster.local': 'NXDOMAIN soa',
  'A svc.cluster.local': 'NOERROR soa',
  'A default.svc.cluster.local': 'NOERROR soa',
  'A absent.svc.cluster.local': 'NXDOMAIN soa',
  'SRV _http._tcp.web~': 'NOERROR web~:80/100 +10.0.0.50',
  'SRV _http._udp.web~': 'NXDOMAIN soa',
  'SRV web~': 'NOERROR web~:53/50 web~:80/50 +10.0.0.50',
  'A 10-244-0-9.web~': 'NOERROR 10.244.0.9',
  'A db~': 'NOERROR 10.244.0.1 10.244.0.2',
  'AAAA db~': 'NOERROR fd00::1',
  'A db-0.db~': 'NOERROR 10.244.0.1',
  'A 10-244-0-2.db~': 'NOERROR 10.244.0.2',
  'A unready.db~': 'NXDOMAIN soa',
  'A empty~': 'NXDOMAIN soa',
  'SRV _sql._tcp.db~': 'NOERROR 10-244-0-2.db~:5432/50 db-0.db~:5432/50 +10.244.0.1 +10.244.0.2',
  'A 1-2-3-4.default.pod.cluster.local': 'NOERROR 1.2.3.4',
  'AAAA fd00--2.default.pod.cluster.local': 'NOERROR fd00::2',
  'A 1-2-3.default.pod.cluster.local': 'NXDOMAIN soa',
  'A 1-2-3-4.absent.pod.cluster.local': 'NXDOMAIN soa',
  'PTR 50.0.0.10.in-addr.arpa': 'NOERROR web~',
  'PTR 1.0.244.10.in-addr.arpa': 'NOERROR db-0.db~',
  'PTR 2.0.244.10.in-addr.arpa': 'NOERROR 10-244-0-2.db~',
  [`PTR 1.${'0.'.repeat(29)}d.f.ip6.arpa`]: 'NOERROR fd00--1.db~',
  'PTR 9.2.0.192.in-addr.arpa': 'NXDOMAIN',
  'CNAME outside~': 'NOERROR example.test',
  'A outside~': 'NOERROR 192.0.2.7 example.test',
  'A dangling~': 'NOERROR absent.test',
  'A inside~': 'NOERROR 10.0.0.50 web~',
  'A literal~': 'NXDOMAIN soa',
  'TXT dns-version.cluster.local': 'NOERROR 1.1.0',
  'SOA cluster.local': 'NOERROR ns.dns.cluster.local',
  'A example.test': 'NOERROR 192.0.2.7',
  'A absent.test': 'NXDOMAIN',
}

async function addObjects({ client }: KubeComponentDeps): Promise<void> {
  const service = (name: string, spec: object): Promise<unknown> =>
    client.create(Service, { metadata: { namespace: 'default', name }, spec })
  const slice = (name: string, addressType: string, endpoints: object[], ports: object[] = []) => {
    const labels = { 'kubernetes.io/service-name': name }
    const metadata = { namespace: 'default', generateName: name, labels }
    return client.create(EndpointSlice, { metadata, addressType, endpoints, ports })
  }
  const dns = { name: 'dns', port: 53, protocol: 'UDP' }
  await service('web', { clusterIP: '10.0.0.50', ports: [{ name: 'http', port: 80 }, dns] })
  await slice('web', 'IPv4', [{ addresses: ['10.244.0.9'] }], [dns])
  for (const name of ['db', 'empty', 'many']) await service(name, { clusterIP: 'None' })
  const first = { addresses: ['10.244.0.1'], hostname: 'db-0' }
  const unready = { addresses: ['10.244.0.3'], hostname: 'unready', conditions: { ready: false } }
  const sql = [{ name: 'sql', port: 5432 }]
  await slice('db', 'IPv4', [first, { addresses: ['10.244.0.2'] }, unready], sql)
  await slice('db', 'IPv6', [{ addresses: ['fd00::1'] }])
  const many = Array.from({ length: 100 }, (_, i) => ({ addresses: [`10.244.1.${i}`] }))
  for (let copy = 0; copy < 2; copy++) await slice('many', 'IPv4', many)
  const aliases = {
    outside: 'example.test',
    dangling: 'absent.test',
    inside: 'web.default.svc.cluster.local',
    literal: '192.0.2.8',
    loop: 'loop.default.svc.cluster.local',
  }
  for (const [name, externalName] of Object.entries(aliases)) {
    await service(name, { type: 'ExternalName', externalName })
  }
}

/** A server that knows only `example.test`. Over UDP it first sends a response with a wrong id. */
async function startUpstream(
  t: Test,
  names = ['example.test'],
  data = '192.0.2.7',
): Promise<string> {
  const respond = (query: Buffer, idShift = 0): Buffer => {
    const { id = 0, questions = [] } = packet.decode(query)
    const name = questions[0]?.name ?? ''
    const isKnown = names.includes(name) && idShift === 0
    const answers = isKnown ? [{ type: 'A', name, data } as const] : []
    const flags = isKnown ? 0 : 3
    return packet.encode({ type: 'response', id: id ^ idShift, flags, questions, answers })
  }
  const port = await freePort()
  const udp = createSocket('udp4').on('message', (query, from) => {
    for (const idShift of [1, 0]) udp.send(respond(query, idShift), from.port, from.address)
  })
  const tcp = createServer((socket) => {
    socket.once('data', (bytes: Buffer) => socket.end(framed(respond(bytes.subarray(2)))))
  })
  await Promise.all([
    once(udp.bind(port, HOST), 'listening'),
    once(tcp.listen(port, HOST), 'listening'),
  ])
  t.teardown(() => {
    udp.close()
    tcp.close()
  })
  return `${HOST}:${port}`
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, HOST)
  await once(server, 'listening')
  const { port } = server.address() as { port: number }
  await once(server.close(), 'close')
  return port
}

function queryOf(text: string, edns?: object): Buffer {
  const [type, name] = text.replace('~', '.default.svc.cluster.local').split(' ')
  const additionals = edns ? [{ type: 'OPT', name: '.', ...edns }] : []
  return packet.encode({ id: 7, flags: 0x100, questions: [{ type, name }], additionals } as never)
}

async function askUdp(port: number, query: Buffer): Promise<Buffer> {
  const socket = createSocket('udp4')
  try {
    socket.connect(port, HOST, () => socket.send(query))
    return (await once(socket, 'message'))[0] as Buffer
  } finally {
    socket.close()
  }
}

/** Sends all queries at once, and closes its side. */
async function askTcp(port: number, ...queries: Buffer[]): Promise<Buffer[]> {
  const responses: Buffer[] = []
  const socket = connect(port, HOST).end(Buffer.concat(queries.map(framed)))
  for await (const response of framesOf(socket)) responses.push(response)
  return responses
}

function summaryOf(response: Buffer | undefined): string {
  const message = packet.decode(response ?? Buffer.alloc(0))
  const textsOf = (records: packet.Answer[] = []): string[] =>
    records
      .flatMap((one) => {
        if (one.type === 'SRV') return `${one.data.target}:${one.data.port}/${one.data.weight}`
        if (one.type === 'OPT') return []
        return one.type === 'SOA' ? one.data.mname : (one.data as string | Buffer[]).toString()
      })
      .toSorted()
  const parts = [
    (message as { rcode?: string }).rcode,
    ...textsOf(message.answers),
    ...(message.authorities ?? []).map(({ type }) => type.toLowerCase()),
    ...textsOf(message.additionals).map((text) => `+${text}`),
  ]
  return parts.join(' ').replaceAll('.default.svc.cluster.local', '~')
}

function untilServing(port: number): Promise<unknown> {
  const ask = async (): Promise<string> => summaryOf(await askUdp(port, queryOf('A db~')))
  return promptly('DNS is served', async () => (await ask().catch(String)).startsWith('NOERROR'))
}

void test('the cluster DNS server resolves cluster names and forwards other queries', async (t) => {
  const { url } = await startApi(t)
  const api = httpClient({ url, name: 'test' })
  const world = worldOf(t, api)
  await addObjects(world)
  const upstream = await startUpstream(t)
  const port = await freePort()
  const upstreams = [`${HOST}:${await freePort()}`, upstream]
  void runClusterDns(world, { ...ZONE, port, readNodeServers: () => ({ upstreams }) })
  await untilServing(port)

  await t.test('the cluster DNS answers each kind of name over UDP and TCP', async (t) => {
    const cases = Object.entries({ ...AS_COREDNS, 'A loop~': 'SERVFAIL' })
    const overTcp = await askTcp(port, ...cases.map(([question]) => queryOf(question)))
    for (const [at, [question, summary]] of cases.entries()) {
      const response = await askUdp(port, queryOf(question))
      const found = [response.readUInt16BE(0), summaryOf(response), summaryOf(overTcp[at])]
      t.strictSame(found, [7, summary, summary], question)
    }
  })

  const coredns = findProgram('coredns')
  const skip = coredns === undefined && 'coredns is not installed'
  await t.test(
    'CoreDNS gives the same answers that are expected of the cluster DNS',
    { skip },
    async (t) => {
      const theirs = await freePort()
      const plugin = `endpoint ${url}\npods insecure\nfallthrough in-addr.arpa ip6.arpa`
      const zones = 'cluster.local in-addr.arpa ip6.arpa'
      const Corefile = `.:${theirs} {\nbind ${HOST}\nkubernetes ${zones} {\n${plugin}\n}\nforward . ${upstream}\n}\n`
      const child = spawn(coredns ?? '', ['-conf', join(t.testdir({ Corefile }), 'Corefile')])
      t.teardown(() => void child.kill('SIGKILL'))
      await untilServing(theirs)
      for (const [question, summary] of Object.entries(AS_COREDNS)) {
        t.equal(summaryOf(await askUdp(theirs, queryOf(question))), summary, question)
      }
    },
  )

  await t.test(
    'the cluster DNS applies the stub domains and host entries of its ConfigMap',
    async (t) => {
      const asked: string[] = []
      const stub = createSocket('udp4').on('message', (query, from) => {
        const { id, questions = [] } = packet.decode(query)
        const name = questions[0]?.name ?? ''
        asked.push(name)
        const answers = [
          { type: 'A', name, ttl: name.startsWith('brief') ? 0 : 900, data: '192.0.2.5' } as const,
        ]
        stub.send(packet.encode({ type: 'response', id, questions, answers }), from.port, HOST)
      })
      await once(stub.bind(0, HOST), 'listening')
      t.teardown(() => void stub.close())
      const stubDomains = JSON.stringify({
        'Corp.': [`${HOST}:${stub.address().port}`],
        'loop.corp': [`${HOST}:${port}`],
        bad: ['a.name'],
      })
      const hosts =
        '# printers\r\n192.0.2.9\tprinter.lan absent.test\r\nfd00::9 Printer.lan. # both'
      await world.client.create(Namespace, { metadata: { name: KUBE_DNS.namespace } })
      await world.client.create(ConfigMap, { metadata: KUBE_DNS, data: { stubDomains, hosts } })
      const ask = async (question: string) => summaryOf(await askUdp(port, queryOf(question)))
      await promptly('it is read', async () => (await ask('A printer.lan')) === 'NOERROR 192.0.2.9')
      const cases = {
        'AAAA PRINTER.lan': 'NOERROR fd00::9',
        'MX printer.lan': 'NOERROR',
        'PTR 9.2.0.192.in-addr.arpa': 'NOERROR absent.test printer.lan',
        'A dangling~': 'NOERROR 192.0.2.9 absent.test',
        'A git.corp': 'NOERROR 192.0.2.5',
        'A brief.corp': 'NOERROR 192.0.2.5',
        'A a.loop.corp': 'NXDOMAIN',
        'A example.test': 'NOERROR 192.0.2.7',
      }
      for (const [question, summary] of Object.entries(cases)) {
        t.same([await ask(question), await ask(question)], [summary, summary], question)
      }
      t.same(asked, ['git.corp', 'brief.corp', 'brief.corp'], 'what has a TTL is asked for once')
      await world.client.delete(ConfigMap, KUBE_DNS)
      await promptly('it is gone', async () => (await ask('A printer.lan')) === 'NXDOMAIN')
    },
  )

  await t.test('the cluster DNS applies the coredns-custom ConfigMap', async (t) => {
    const data = { ...customData(53, upstream, port), ...UNSUPPORTED.data }
    await world.client.create(ConfigMap, { metadata: COREDNS_CUSTOM, data })
    const ask = async (question: string) => summaryOf(await askUdp(port, queryOf(question)))
    await promptly('it is read', async () => (await ask('A nas.home')) === 'NOERROR 192.0.2.1')
    for (const [question, summary] of Object.entries({
      ...CUSTOM_ANSWERS,
      ...UNSUPPORTED.answers,
    })) {
      t.equal(await ask(question), summary, question)
    }
    for (const name of ['web.apps.test', 'OUT.test']) {
      t.match(packet.decode(await askUdp(port, queryOf(`A ${name}`))).answers, [{ name }])
    }
    t.same(customDnsOf(data).problems, UNSUPPORTED.problems)
    await world.client.delete(ConfigMap, COREDNS_CUSTOM)
    await promptly('it is gone', async () => (await ask('A nas.home')) === 'NXDOMAIN')
  })

  await t.test(
    'CoreDNS gives the same answers for coredns-custom that are expected of the cluster DNS',
    { skip },
    async (t) => {
      const theirs = await freePort()
      const dir = t.testdir()
      const data = customData(theirs, upstream, theirs)
      const bound = (text: string): string =>
        text
          .replace(/^ *(?:[a-z.]+:\d+ )+\{/gm, `$&\nbind ${HOST}\n`)
          .replace('/etc/coredns/custom', dir)
      const main = `kubernetes cluster.local {\nendpoint ${url}\n}\nimport ${dir}/*.override`
      const Corefile = `.:${theirs} {\n${main}\nforward . ${upstream}\n}\nimport ${dir}/*.server\n`
      for (const [key, text] of Object.entries({ ...data, Corefile })) {
        writeFileSync(join(dir, key), bound(text))
      }
      const child = spawn(coredns ?? '', ['-conf', join(dir, 'Corefile')])
      t.teardown(() => void child.kill('SIGKILL'))
      await untilServing(theirs)
      for (const [question, summary] of Object.entries(CUSTOM_ANSWERS)) {
        t.equal(summaryOf(await askUdp(theirs, queryOf(question))), summary, question)
      }
    },
  )

  await t.test("the DNS cache caps a response's TTL at 30 s and counts it down", async (t) => {
    let now = 0
    const cache = new DnsResponseCache({ ...realClock, now: () => now })
    const query = queryOf('A example.test', { udpPayloadSize: 1232 })
    const { questions, additionals } = packet.decode(query)
    const answers = [{ type: 'A', name: 'example.test', ttl: 900, data: '192.0.2.7' } as const]
    const response = packet.encode({ type: 'response', id: 1, questions, answers, additionals })
    cache.set(query, 'udp', response)
    now = 12_000
    t.match(packet.decode(cache.get(query, 'udp') ?? query), {
      id: 7,
      answers: [{ ttl: 18 }],
      additionals,
    })
    t.equal(cache.get(queryOf('A example.test'), 'udp'), undefined, 'a client without EDNS differs')
    now = 30_000
    t.equal(cache.get(query, 'udp'), undefined)
    for (let length = 12; length < response.length; length++)
      cache.set(query, 'udp', response.subarray(0, length))
    t.equal(cache.get(query, 'udp'), undefined, 'a cut response is not kept')
  })

  await t.test("the cluster DNS truncates a large answer to the client's UDP size", async (t) => {
    const shapeOf = (response: Buffer = Buffer.alloc(0)): unknown => {
      const { flag_tc, answers = [], additionals = [] } = packet.decode(response)
      return [flag_tc, answers.length, additionals.length]
    }
    const plain = await askUdp(port, queryOf('A many~'))
    t.ok(plain.length <= 512)
    t.strictSame(shapeOf(plain), [true, 29, 0])
    const large = queryOf('A many~', { udpPayloadSize: 4096 })
    t.strictSame(shapeOf(await askUdp(port, large)), [true, 73, 1])
    t.strictSame(shapeOf((await askTcp(port, large))[0]), [false, 100, 1])
    const newer = packet.decode(await askUdp(port, queryOf('A web~', { ednsVersion: 1 })))
    t.has(newer.additionals, [{ extendedRcode: 1 }], 'BADVERS')
  })

  const view = viewOf((resource) => world.informers.of(resource).cache)
  const place = { ...ZONE, port: 53, upstreams: [] }

  await t.test(
    'the cluster DNS returns SERVFAIL for cluster names until synced, then follows changes',
    async (t) => {
      const responder = new DnsResponder(world, place, view)
      const ask = async (text: string) => summaryOf(await responder.respond(queryOf(text), 'udp'))
      t.equal(await ask('A web~'), 'SERVFAIL')
      t.equal(await ask('A example.test'), 'NXDOMAIN', 'without an upstream server')
      responder.isComplete = true
      t.equal(await ask('A dangling~'), 'NOERROR absent.test')
      await world.client.delete(Service, { namespace: 'default', name: 'dangling' })
      await promptly('the name is gone', async () => (await ask('A dangling~')) === 'NXDOMAIN soa')
    },
  )

  await t.test(
    'the cluster DNS times out on a silent upstream server and limits pending queries',
    async (t) => {
      const silent = createSocket('udp4').bind(0, HOST)
      await once(silent, 'listening')
      t.teardown(() => void silent.close())
      const clock = {
        ...realClock,
        after: (_: number, fire: () => void) => realClock.after(20, fire),
      }
      const hurried = { ...world, clock, log: SILENT_LOG }
      const responder = new DnsResponder(
        hurried,
        { ...place, upstreams: [`${HOST}:${silent.address().port}`] },
        view,
      )
      const asked = Array.from({ length: 513 }, () => responder.respond(queryOf('A a.test'), 'udp'))
      const summaries = (await Promise.all(asked)).map(summaryOf)
      t.strictSame([...new Set(summaries.slice(0, -1)), summaries.at(-1)], ['SERVFAIL', 'REFUSED'])
    },
  )

  await t.test('short names and .local also go to the servers behind resolved', async (t) => {
    const upstreams = [await startUpstream(t, ['printer'], '192.0.2.8')]
    const behindResolved = [
      await startUpstream(t, ['printer', 'nas', 'db.corp.local', 'hidden.test']),
    ]
    const responder = new DnsResponder(world, { ...place, upstreams, behindResolved }, view)
    const ask = async (name: string) =>
      summaryOf(await responder.respond(queryOf(`A ${name}`), 'udp'))
    t.equal(await ask('printer'), 'NOERROR 192.0.2.8', 'what resolved finds has priority')
    for (const name of ['nas', 'db.corp.local']) {
      t.equal(await ask(name), 'NOERROR 192.0.2.7', name)
    }
    t.equal(await ask('absent'), 'NXDOMAIN')
    t.equal(await ask('hidden.test'), 'NXDOMAIN', 'resolved alone routes the other names')
  })

  await t.test("the cluster DNS follows a change of the node's name servers", async (t) => {
    let now = 0
    let listed = [await startUpstream(t, ['old.test'])]
    const responder = new DnsResponder(world, place, view)
    const clock = { ...realClock, now: () => now }
    responder.nodeServers = followingChanges(clock, () => nodeNameServersOf(listed, []))
    const askLater = async (name: string) => {
      now += 5000
      return summaryOf(await responder.respond(queryOf(`A ${name}`), 'udp'))
    }
    t.equal(await askLater('old.test'), 'NOERROR 192.0.2.7')
    listed = [await startUpstream(t, ['new.test', 'later.test'])]
    t.equal(await askLater('new.test'), 'NOERROR 192.0.2.7')
    listed = []
    t.equal(await askLater('later.test'), 'NOERROR 192.0.2.7', 'an empty file changes nothing')
  })

  await t.test('the cluster DNS survives randomly corrupted queries (seed 24)', async (t) => {
    const random = seededRandom(24)
    const responder = new DnsResponder(world, place, view)
    responder.isComplete = true
    const valid = Object.keys(AS_COREDNS).map((text) => queryOf(text, { udpPayloadSize: 600 }))
    const seen = new Set<string | undefined>()
    for (let round = 0; round < 10_000; round++) {
      const bytes = Buffer.from(valid[round % valid.length] ?? [])
      for (let i = random.below(4); i >= 0; i--)
        bytes[random.below(bytes.length)] = random.below(256)
      const cut = bytes.subarray(0, random.below(4 * bytes.length))
      const response = await responder.respond(cut, 'udp')
      seen.add(response && summaryOf(response).split(' ')[0])
    }
    const expected = [undefined, 'FORMERR', 'NOERROR', 'NOTIMP', 'NXDOMAIN', 'REFUSED']
    t.same(seen, new Set(expected))
    t.strictSame(await askTcp(port, Buffer.from('short')), [])
  })
})
