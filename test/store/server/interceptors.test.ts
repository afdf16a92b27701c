import { test } from 'tap'
import { intercept, type InterceptorHooks } from '../../../src/store/server/interceptors.ts'

/** Calls a Put that answers with its context, through two layers of hooks. */
async function putThrough(inner: InterceptorHooks['enter'], outer: InterceptorHooks['enter']) {
  const services = { 'etcdserverpb.KV': { Put: (_: unknown, context: object) => context } }
  const once = intercept(services, () => ({ enter: inner }))
  const twice = intercept(once, () => ({ enter: outer })) as typeof services
  return twice['etcdserverpb.KV'].Put({}, {})
}

const adding = (name: string) => (context: object) => ({ ...context, [name]: true }) as never
const refusing = () => {
  throw new Error('permission denied')
}

void test('a later layer does not replace the guard of an earlier one', async (t) => {
  const later = async (context: object) => adding('later')(context)
  for (const outer of [adding('later'), later, () => undefined]) {
    await t.rejects(putThrough(refusing, outer), /permission denied/)
  }
})

void test('the handler gets the context that both layers have made', async (t) => {
  t.same(await putThrough(adding('inner'), adding('outer')), { inner: true, outer: true })
  t.same(await putThrough(() => undefined, adding('outer')), { outer: true })
})
