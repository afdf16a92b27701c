import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { createServer, type AddressInfo, type Server } from 'node:net'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { HINTED_REFUSALS } from '../../../../src/store/ctl/hints/refusals.ts'
import { makeCertificates, type KeyPair } from '../../../harness/certificates.ts'
import { startKeelson, temporaryDir } from '../../../harness/processes.ts'
import { keelson } from '../../../harness/run-keelson.ts'
import { addressFlags, freeAddress, freeAddresses } from '../../../harness/store/address.ts'
import { startLoneMember } from '../../../harness/store/lone-member.ts'
import { startStore } from '../../../harness/store/test-store.ts'
import { until } from '../../../harness/until.ts'
import { ctlTool, type Ran } from './tools.ts'

// Stdout, the exit code and the `Error:` line are etcdctl's. What follows them names the cause.

const SOON = '--command-timeout=500ms'
const DEADLINE = 'Error: context deadline exceeded\n'

function ctl(endpoint: string, args: readonly string[], stdin = ''): Promise<Ran> {
  return ctlTool(endpoint)({ args, stdin })
}

function hintsOf({ err }: Pick<Ran, 'err'>): string {
  return (err.match(/^(Hint|Warning): .*$/gm) ?? []).join('\n')
}

/** A `get` ends as etcdctl's does at its deadline, and has this hint alone. */
async function expectHint(
  t: Test,
  endpoint: string,
  flags: readonly string[],
  hint: RegExp,
): Promise<void> {
  const ran = await ctl(endpoint, ['get', 'k', SOON, ...flags])
  t.same([ran.code, ran.out, ran.err.includes(`${DEADLINE}Hint: `)], [1, '', true])
  t.match(hintsOf(ran), new RegExp(`^Hint: .*${hint.source}.*$`))
}

async function listen(t: Test, server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  server.on('connection', (socket) => socket.on('error', () => undefined).resume())
  t.teardown(() => void server.close())
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

async function startMember(t: Test): Promise<{ readonly url: string; readonly peer: string }> {
  const address = await freeAddress()
  await startLoneMember(t, 'keelson', join(temporaryDir(t), 'm'), address)
  return address
}

void test('ctl tells apart the endpoints at which no member answers', async (t) => {
  const { url: unused } = await freeAddress()
  await expectHint(t, unused, [], new RegExp(`Nothing listens at ${unused}`))
  await expectHint(t, `unix://${temporaryDir(t)}/none`, [], /Nothing listens at unix:/)
  // No DNS query can hold a label of this length, so the lookup fails on this host.
  await expectHint(t, `${'x'.repeat(64)}.invalid:2379`, [], /host name .* does not resolve/)
  await expectHint(t, await listen(t, createServer()), [], /accepts connections, but does not/)
  const web = await listen(t, createHttpServer())
  await expectHint(t, web, [], /is not the client port of a member/)
  await expectHint(t, `https://${web}`, [], /is not the client port of a member/)
})

void test('each command that reaches a plain port over https names TLS', async (t) => {
  const { url, peer } = await startMember(t)
  const secure = url.replace('http:', 'https:')
  const hint = `Hint: ${secure} does not speak TLS. Use ${url}.`
  const commands: readonly (readonly [string, number])[] = [
    ['get k', 1],
    ['put k v', 1],
    ['lease list', 2],
    ['lease keep-alive 1', 0],
    ['endpoint health', 1],
    ['endpoint status', 1],
    ['endpoint hashkv', 1],
    ['status', 1],
    ['defrag', 1],
    ['history --prefix k', 1],
    // Its time limit runs while it loads its code, which a busy host must not use up.
    [`snapshot save ${temporaryDir(t)}/s.db --command-timeout=8s`, 5],
  ]
  for (const [line, code] of commands) {
    const ran = await ctl(secure, [SOON, ...line.split(' ')])
    t.same([ran.code, hintsOf(ran).split('\n').at(-1)], [code, hint], line)
  }
  for (const waiting of ['watch', 'lock']) {
    const program = startKeelson(t, [waiting, 'k', SOON, `--endpoints=${secure}`])
    await program.says(hint)
    t.equal(program.ending, undefined, `${waiting} goes on waiting`)
    await program.end('SIGINT')
  }
  t.match(hintsOf(await ctl(peer, ['get', 'k'])), /is not the client port of a member/)
  t.match(await ctl(`${secure},${url}`, ['put', 'k', 'v']), { code: 0, out: 'OK\n', err: /^$/ })
})

void test('ctl names the side of TLS that is wrong', async (t) => {
  const own = await makeCertificates()
  const other = await makeCertificates()
  const serve = async ({ certFile, keyFile }: KeyPair): Promise<string> => {
    const address = await freeAddress()
    const url = address.url.replace('http:', 'https:')
    await startLoneMember(t, 'keelson', join(temporaryDir(t), 'm'), { ...address, url }, [
      `--cert-file=${certFile}`,
      `--key-file=${keyFile}`,
      `--trusted-ca-file=${own.caFile}`,
      '--client-cert-auth',
    ])
    return url
  }
  const url = await serve(await own.sign({ hosts: ['127.0.0.1'] }))
  const ca = `--cacert=${own.caFile}`
  const as = ({ certFile, keyFile }: KeyPair): string[] => [
    `--cert=${certFile}`,
    `--key=${keyFile}`,
  ]

  await expectHint(t, url.replace('https:', 'http:'), [], new RegExp(`expects TLS. Use ${url}`))
  await expectHint(t, url, [], /from an unknown CA. Pass that CA with --cacert/)
  await expectHint(t, url, [`--cacert=${other.caFile}`], /is not from the CA in --cacert/)
  await expectHint(t, url, [ca], /requires a client certificate: pass --cert FILE and --key/)
  await expectHint(t, url, [ca, ...as(other.client)], /refuses the client certificate/)
  const misnamed = await serve(await own.sign({ hosts: ['other.test'] }))
  await expectHint(t, misnamed, [ca], /not valid for 127.0.0.1 .*other.test.* Use one of these/)
  const expired = await serve(await own.sign({ hosts: ['127.0.0.1'], until: new Date(1e12) }))
  await expectHint(t, expired, [ca], /has expired. Check the member's --cert-file/)
  t.match(await ctl(url, ['get', 'k', ca, ...as(own.client)]), { code: 0, err: /^$/ })
})

void test('ctl tells a lost quorum from a member that is down', async (t) => {
  const store = await startStore(t, 2)
  const left = store.member(0)
  const killed = store.member(1)
  await killed.end('SIGKILL')
  await until('the member has no leader', async () => (await store.status(0)).leader === 0n)
  const ran = await ctl(`${left.url},${killed.url}`, ['get', 'k', '--command-timeout=2s'])
  t.equal(ran.code, 1)
  t.match(hintsOf(ran), `The member at ${left.url} has no leader, so it has no quorum`)
  t.match(hintsOf(ran), `Nothing listens at ${killed.url}`)
  const advised = await ctl(left.url, ['member', 'list', '--consistency', 's'])
  t.match(advised.out, killed.url, 'the advised command works without a quorum')
  t.match(hintsOf(await ctl(left.url, ['put', 'k', 'v', SOON])), /may still be applied/)
})

void test('ctl explains mistakes in its input, and keeps its results', async (t) => {
  const { url } = await startMember(t)
  const put = await keelson(t, ['put', 'motd', 'hello', 'big', 'world', `--endpoints=${url}`])
  t.same(put, {
    code: 0,
    out: 'OK\n',
    err:
      'Warning: put ignores its last 2 arguments. ' +
      'Quote a value that has spaces: put KEY "two words"\n',
  })
  t.same(await ctl(url, ['get', 'motd']), { code: 0, out: 'motd\nhello\n', err: '' })

  const granted = await ctl(url, ['lease', 'grant', '600', '-w', 'json'])
  const decimal = /"ID":(\d+)/.exec(granted.out)?.[1] ?? ''
  const hex = BigInt(decimal).toString(16)
  const cases: readonly (readonly [line: string, code: number, hint: string, stdin?: string])[] = [
    ['txn', 3, 'Add one empty line at its end', '\nput a b\n\n'],
    ['txn', 3, 'Add two empty lines at its end', '\nput a b\n'],
    ['txn', 3, 'begins with an empty line', 'put a b\n\n\n'],
    ['txn', 0, 'put ignores its last argument', '\nput a b c\n\n\n'],
    ['get a b c', 0, 'get ignores its last argument'],
    ['defrag m1', 0, 'It takes only flags, such as --endpoints'],
    ['put n -5', 1, 'put -- before it'],
    ['get a --prefx', 1, 'Did you mean --prefix?'],
    ['get a -prefix', 1, 'Did you mean --prefix?'],
    ['get a -w jsn', 4, 'Did you mean json?'],
    ['get a --sort-by=size', 4, 'takes one of CREATE, KEY, MODIFY, VALUE, VERSION'],
    ['get a --order=descent', 4, 'Did you mean DESCEND?'],
    ['get a --consistency=serializable', 4, 's for serializable'],
    ['get a --command-timeout=5', 1, 'a number with a unit'],
    ['get a --rev=999', 1, 'shows the current revision'],
    ['gte a', 1, 'Did you mean get?'],
    [
      'lease grnt 5',
      0,
      'nothing was done, because "grnt" is not a subcommand. Did you mean grant?',
    ],
    ['lease grant 5s', 128, 'seconds without a unit'],
    [`put a b --lease=${decimal}`, 128, `In hexadecimal it is ${hex}`],
    [`put a b --lease=0x${hex}`, 128, `without 0x: ${hex}`],
    ['lease revoke 1234', 1, 'not in hexadecimal'],
    ['member remove default', 128, 'keelson member list shows the ID'],
    ['role grant-permission r raed k', 128, 'Did you mean read?'],
    ['auth enable', 1, 'keelson user add root'],
  ]
  for (const [line, code, hint, stdin] of cases) {
    const ran = await ctl(url, line.split(' '), stdin)
    t.equal(ran.code, code, line)
    t.match(hintsOf(ran), hint, line)
  }
  t.match(await keelson(t, [`--endpoints=${url}`, 'gett', 'a']), {
    code: 2,
    err: /unknown command 'gett' \(Did you mean get\?\)/,
  })
  for (const line of ['lease', 'lease list', 'put a b', '__complete -- get a']) {
    t.equal(hintsOf(await ctl(url, line.split(' '))), '', `${line} needs no hint`)
  }

  for (const line of ['user add root:secret', 'user add app:secret', 'auth enable']) {
    t.equal((await ctl(url, line.split(' '))).code, 0, line)
  }
  t.match(hintsOf(await ctl(url, ['get', 'a'])), /log in with --user NAME/)
  t.match(hintsOf(await ctl(url, ['get', 'a', '--user=app:wrong'])), /Check --user and --password/)
  t.match(hintsOf(await ctl(url, ['get', 'a', '--user=app:secret'])), /No role of this user/)
})

void test('each refusal that has a hint is one that a member sends', (t) => {
  const source = new URL('../../../../src/store/server/status.ts', import.meta.url)
  const sent = readFileSync(source, 'utf8')
  t.same(
    HINTED_REFUSALS.filter((text) => !sent.includes(`'${text}'`)),
    [],
  )
  t.end()
})

void test('a name with a comma is named as the cause wherever it is given', async (t) => {
  const [address, added] = await freeAddresses(['a,b', 'added'])
  if (address === undefined || added === undefined) throw new Error('there are two addresses')
  const flags = addressFlags(join(temporaryDir(t), 'm'), { ...address, cluster: '' })
  const server = await keelson(t, ['server', ...flags])
  t.match(server, { code: 1, err: /the member's name \\"a,b\\" contains .* choose a --name/ })

  const { url } = await startMember(t)
  const file = join(temporaryDir(t), 'snapshot.db')
  await ctl(url, ['snapshot', 'save', file])
  const restore = ['snapshot', 'restore', file, '--name=a,b', `--data-dir=${temporaryDir(t)}/m`]
  t.match(await ctl(url, restore), { code: 1, err: /the member's name "a,b" contains ","/ })
  const add = await ctl(url, ['member', 'add', 'a,b', '--learner', `--peer-urls=${added.peer}`])
  t.match(add, { code: 0, out: /added as learner/, err: /name has a comma/ })
})
