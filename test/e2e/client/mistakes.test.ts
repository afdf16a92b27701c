// What a user without a type checker, or with the habits of another client, gets wrong.
import { test } from 'tap'
import { connect, prefix } from '../../../src/client/index.ts'
import { embed } from '../../../src/store/embed/index.ts'
import { freePort } from '../../../src/os/index.ts'
import { makeCertificates } from '../../harness/certificates.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import { freeAddress } from '../../harness/store/address.ts'
import { startLoneMember } from '../../harness/store/lone-member.ts'
import { recordOf } from '../../harness/up.ts'
import { clientOf, startMember } from './stores.ts'

void test('an option that would be lost is refused', async (t) => {
  const endpoints = [await startMember(t)]
  const client = clientOf(t, { endpoints })
  await t.rejects(client.put('a', '1', { ttl: 1 } as never), /no option ttl.*lease/)
  t.equal(await client.get('a'), undefined)
  await t.rejects(client.get('a', { prefix: true } as never), /no option prefix/)
  await t.rejects(client.delete('a', { prefix: true } as never), /no option prefix/)
  t.throws(() => client.watch('a', { prefix: true } as never), /no option prefix/)
  await t.rejects(client.get(prefix('a') as never), TypeError)
  await t.rejects(client.get('a', { timeoutMs: Number.NaN }), /timeoutMs/)
  t.throws(() => connect({ endpoints, auth: { username: 'a' } } as never), /pass login/)
  t.throws(() => connect({ endpoints, login: { username: 'a' } } as never), /login\.user/)
  const mistakes: [() => unknown, RegExp][] = [
    [() => client.put('a', '1', { leaseId: 1n } as never), /no option leaseId: write lease/],
    [() => client.put('a', '1', 1n as never), /options must be an object/],
    [() => client.put('a', '1', 'EX' as never), /options must be an object/],
    [() => client.lease.grant(undefined as never), /ttl must be/],
    [() => client.getPrefix('a', { order: 'desc' } as never), /one of none, ascend, descend/],
    [() => client.watch('a', { revision: 2 } as never), /no option revision: .*startRevision/],
    [() => client.lock('l', () => {}, { timeoutMs: 1 } as never), /no option timeoutMs: .*waitMs/],
    [() => connect({ endpoints, timeoutMs: '5' } as never), /timeoutMs must be of the type number/],
    [() => connect({ endpoints, tls: { caFile: 'ca.crt' } } as never), /no option caFile/],
    [() => connect({ endpoints, tls: {} }), /tls has no effect on http:/],
  ]
  for (const [make, message] of mistakes) {
    await t.rejects(Promise.try(make), { name: 'TypeError', message })
  }
  t.equal((await client.range('a')).revision, 1, 'nothing was written')

  const id = 10 as never
  await t.rejects(client.put('a', '1', { lease: id }), /lease not found/)
  await client.lease.grant(60, { id })
  t.strictSame([(await client.lease.timeToLive(id)).id, await client.lease.renew(id)], [10n, 60])
  await client.lease.revoke(id)
  await t.rejects(client.membership.remove(id), /member not found/)
  await t.rejects(client.moveLeader(client.endpoints.join(), id), { name: 'ClientError' })
})

void test('a watch with a time limit names the endpoint that refuses it', async (t) => {
  const wrong = clientOf(t, { endpoints: [`127.0.0.1:${await freePort()}`] })
  const watch = wrong.watch('a', { timeoutMs: 1500 })
  const unavailable = { code: 'unavailable', message: /ECONNREFUSED/ }
  await t.rejects(watch.started, unavailable)
  await t.rejects(watch[Symbol.asyncIterator]().next(), unavailable)

  const client = clientOf(t, { endpoints: [await startMember(t)] })
  await client.get('a')
  const limit = AbortSignal.timeout(3500)
  limit.addEventListener('abort', () => void client.put('a', 'late'))
  for await (const message of client.watch('a', { timeoutMs: 3000 })) {
    t.match(message, { events: [{ kv: { valueText: 'late' } }] }, 'only the start is limited')
    break
  }
  t.ok(limit.aborted)
})

void test('a plain call to a member with TLS mentions the option tls', async (t) => {
  const { server } = await makeCertificates()
  const host = `127.0.0.1:${await freePort()}`
  const address = { ...(await freeAddress()), url: `https://${host}` }
  const flags = [`--cert-file=${server.certFile}`, `--key-file=${server.keyFile}`]
  await startLoneMember(t, 'keelson', temporaryDir(t), address, flags)
  await t.rejects(clientOf(t, { endpoints: [host], timeoutMs: 2000 }).get('a'), /the option tls/)
})

void test("up and a lone member refuse each other's directory", async (t) => {
  const ofMember = temporaryDir(t)
  await (await embed({ dataDir: ofMember })).close()
  const start = (dir: string) =>
    startKeelson(t, ['up', '--no-objects', '--members=1', '--json', `--data-dir=${dir}`])
  const refused = start(ofMember)
  t.not((await refused.exited).code, 0)
  t.match(refused.stdout + refused.stderr, 'run keelson server --data-dir')

  const ofUp = temporaryDir(t)
  await recordOf(start(ofUp))
  await t.rejects(embed({ dataDir: ofUp }), { code: 'badDataDir', message: /run keelson up/ })
})
