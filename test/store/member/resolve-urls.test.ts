import { test } from 'tap'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { listedUrls, resolveOwnMember } from '../../../src/store/member/lifecycle/resolve-urls.ts'
import { parseInitialCluster } from '../../../src/store/state/membership/index.ts'
import { ManualClock } from '../../harness/manual-clock.ts'

const INITIAL = parseInitialCluster('m1=http://m1:2380,m2=http://m2:2380,m3=http://gone:2380')
const ZONE: Readonly<Record<string, readonly string[]>> = {
  m1: ['10.0.0.1'],
  'm1.db.test': ['fd00::1', '10.0.0.1'],
  m2: ['10.0.0.2'],
  '10.0.0.2': ['10.0.0.2'],
}

function depsOf(appearsAt = 0) {
  const clock = new ManualClock()
  const lookup = async (host: string): Promise<readonly string[]> => {
    const addresses = ZONE[host]
    if (addresses === undefined || clock.now() < appearsAt) throw new Error('ENOTFOUND')
    return addresses
  }
  return { clock, lookup, log: SILENT_LOG }
}

for (const [advertised, appearsAt, wanted] of [
  ['http://m1:2380', Infinity, 'http://m1:2380 after 0'],
  ['http://m1.db.test:2380', 0, 'http://m1:2380 after 0'],
  ['http://m1.db.test:2380', 7000, 'http://m1:2380 after 7000'],
  ['http://m1.db.test:2380', Infinity, 'urlMismatch after 30000'],
  ['http://m1.db.test:2381', 0, 'urlMismatch after 0'],
  ['https://m1.db.test:2380', 0, 'urlMismatch after 0'],
  ['http://m2:2380', 0, 'urlMismatch after 0'],
] as const) {
  test(`a member checks its URL ${advertised} when DNS answers from ${appearsAt} ms`, async (t) => {
    const deps = depsOf(appearsAt)
    const options = { name: 'm1', initialAdvertisePeerUrls: [advertised] }
    const result = await deps.clock.settle(resolveOwnMember(deps, INITIAL, options)).then(
      ({ peerURLs }) => peerURLs.join(),
      ({ code }: { code: string }) => code,
    )
    t.equal(`${result} after ${deps.clock.now()}`, wanted)
  })
}

test('an added member matches its peer URL by IP though another name is not in DNS', async (t) => {
  t.strictSame(await listedUrls(depsOf(), INITIAL, ['http://10.0.0.2:2380']), ['http://m2:2380'])
})
