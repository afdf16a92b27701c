import { test } from 'tap'
import { withDefaults } from '../../../src/store/settings/defaults.ts'
import { flagsOf } from '../../../src/base/settings/setting.ts'
import { checkWay } from './scenarios.ts'
import { SHIPPED } from './ways.ts'

void test('the unit, the image and the example name the defaults of the table', (t) => {
  const defaults = withDefaults('service')
  const variables = Object.fromEntries(
    Object.entries(defaults).map(([name, texts]) => [
      `ETCD_${name.toUpperCase().replaceAll('-', '_')}`,
      texts?.join(),
    ]),
  )
  t.has(SHIPPED.unit, variables)
  t.has(SHIPPED.image, variables)
  t.same(SHIPPED.example, flagsOf(defaults))
  t.same(withDefaults('server'), {})
  t.end()
})

void test('a store is safe and tells its state, however it is started', async (t) => {
  t.jobs = 3
  for (const way of ['server', 'unit', 'image', 'example', 'up', 'embed'] as const) {
    void t.test(way, { timeout: 300_000 }, (t) => checkWay(t, way))
  }
})
