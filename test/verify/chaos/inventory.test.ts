import { test } from 'tap'
import { runProgram } from '../../../src/os/index.ts'
import { inventoryOf } from '../../../src/verify/chaos/machines/inventory.ts'

/** A host whose programs print nothing, but for those that `functions` defines. */
const hostWith = (functions: string) => ({
  processes: async () => [],
  shell: (script: string) => {
    const silent = ['ctr', 'ip', 'cut', 'find', 'nft'].map((name) => `${name}() { :; }`)
    return runProgram(['sh', '-ec', [...silent, functions, script].join('\n')])
  },
})

void test('the inventory of a machine fails if one of its commands does', async (t) => {
  for (const name of ['ctr', 'ip', 'cut', 'find', 'nft']) {
    await t.rejects(inventoryOf(hostWith(`${name}() { echo broken >&2; return 3; }`)), /broken/)
  }
})

void test("the inventory has the links of pods, and not the machine's own", async (t) => {
  const ip = "ip() { echo '2: eth0@if7: <UP>'; echo '5: veth1@if2: <UP>'; }"
  const links = (await inventoryOf(hostWith(ip))).filter((line) => line.startsWith('link'))
  t.same(links, ['link veth1@if2:'])
})
