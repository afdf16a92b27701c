import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { test } from 'tap'
import { CODES_BY_TOPIC, FINDING_CODES } from '../../src/kube/health/codes.ts'
import { FINDINGS_PAGES } from './findings-page.ts'

/** These files define codes that are also the type of a condition or the reason of an Event. */
const SHARED_NAMES = [
  'base/health/finding.ts',
  'kube/api/objects/pod-network.ts',
  'kube/api/objects/reports/disk-space.ts',
  'kube/api/objects/local-volumes.ts',
]
/** `why` builds these from the kind of a missing object. */
const OF_KINDS = ['ConfigMapMissing', 'SecretMissing']

for (const [path, page] of Object.entries(FINDINGS_PAGES)) {
  test(`${path} matches its generator`, (t) => {
    if (process.env['REWRITE'] === '1') writeFileSync(path, page)
    t.equal(readFileSync(path, 'utf8'), page, 'REWRITE=1 regenerates it')
    t.end()
  })
}

test('each finding code is listed once and used by a check', (t) => {
  const codes = Object.values(CODES_BY_TOPIC).flatMap((entries) => Object.keys(entries))
  t.strictSame(codes, Object.keys(FINDING_CODES))
  const checks = readdirSync('src', { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => {
      const text = readFileSync(`src/${file}`, 'utf8')
      const isCheck = text.includes('verdictsOf(') || text.includes('findingOf(')
      return isCheck || SHARED_NAMES.includes(file) ? text : []
    })
  const unused = codes
    .filter((code) => !OF_KINDS.includes(code))
    .filter((code) => !checks.some((text) => text.includes(`'${code}'`)))
  t.strictSame(unused, [])
  t.end()
})
