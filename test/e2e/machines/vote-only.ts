// Two servers and a small third machine, by the commands of docs/cluster/machines.md.
import type { Test } from 'tap'
import { findProgram } from '../../../src/os/index.ts'
import { eventually } from '../../harness/until.ts'
import type { Host } from '../../harness/machines.ts'

const DIR = '/var/lib/keelson/machine'
const NODE_PROGRAMS = ['containerd', 'runc', 'ip', 'nft', 'iptables', 'arping', 'conntrack']
const MEMORY_MAX_MB = 128

/** At the start `first` is the only member and has a local volume, and `second` is a node. */
export interface Trio extends Readonly<Record<'first' | 'second' | 'box', Host>> {
  readonly apiAddress: string
}

async function joinLine(host: Host): Promise<readonly string[]> {
  const line = await host.keelson('token', 'create', '--control-plane')
  return [...line.split(' ').slice(1), '--install']
}

function systemctl(host: Host, verb: 'start' | 'stop'): Promise<string> {
  return host.shell(`${host.bin}/systemctl ${verb}`)
}

/** This lasts until the next boot. */
async function hideNodePrograms(box: Host): Promise<void> {
  for (const path of NODE_PROGRAMS.flatMap((name) => findProgram(name) ?? [])) {
    await box.machine.run(['mount', '--bind', '/dev/null', path])
  }
}

/** Makes `second` a member, and `box` one that only votes. */
export async function checkVoter(t: Test, { first, second, box, apiAddress }: Trio): Promise<void> {
  await hideNodePrograms(box)
  await first.keelson('settings', 'unset', 'backup-to', 'backup-s3-endpoint')
  const line = await joinLine(first)
  const asVoter = [...line, '--vote-only']
  await second.keelson(...line)
  await t.rejects(box.keelson(...asVoter, `--api-address=${apiAddress}`), /no effect with --vote/)
  await t.rejects(box.keelson(...asVoter, '--name=first'), /taken by a Node/)
  t.equal(await box.shell(`ls ${DIR}`), '', 'a refused machine keeps no keys')
  t.equal(await box.keelson(...asVoter), "the member box votes in the store's quorum")
  // All that follows relies on the unit, the settings and the keys that the join has just written.
  await box.cutPower()
  await box.machine.start()
  await hideNodePrograms(box)
  await eventually('it is listed', async () =>
    /box.*vote-only.*ready/.test(await first.keelson('machine', 'list')),
  )
  t.notMatch(await first.kubectl('get nodes'), 'box')
  await eventually('only the machine with the volume is needed', async () => {
    const { needed } = JSON.parse(await first.keelson('status', '--output=json')).survives
    return needed.length === 1 && needed[0].reasons[0].startsWith('it has the only copy of shop/')
  })
  await eventually('doctor passes', async () =>
    /^ok +quorum +3 of 3/m.test(await box.keelson('doctor')),
  )
  for (const command of ['token create', 'settings list']) {
    await t.rejects(
      box.keelson(...command.split(' ')),
      /this machine is a vote-only member/,
      command,
    )
  }

  const [id = ''] = /^\w+(?=, started, box)/m.exec(await box.keelson('member', 'list')) ?? []
  await eventually('it gives the lead away', async () => {
    for (const host of [first, second]) await host.keelsonOutput('move-leader', id)
    return box.log().includes('handed leadership over')
  })
  await first.keelson('certificate', 'rotate')
  await first.keelson('certificate', 'rotate', '--finish')
  const storeCa = `cat ${DIR}/keys/store/ca.crt`
  t.equal(await box.shell(storeCa), await first.shell(storeCa), 'it has the new keys')

  const peak = await box.shell('grep VmHWM /proc/$(cat /run/unit.pid)/status')
  const megabytes = Math.round(Number(/\d+/.exec(peak)) / 1024)
  t.ok(megabytes <= MEMORY_MAX_MB, `it has needed at most ${megabytes} MB`)
  t.equal(await box.shell('pgrep -P $(cat /run/unit.pid) || :'), '', 'in one process')
  t.match(await box.keelson('upgrade'), 'the member box is ready')
}

/** Loses `first` and then `box`, and goes on with `second`. */
export async function checkLosses(t: Test, { first, second, box }: Trio): Promise<void> {
  await systemctl(first, 'stop')
  await t.rejects(first.keelson('recover', '--apply'), /nothing was changed: the member \w+ still/)
  const write = 'annotate --overwrite --request-timeout=5s namespace/shop last=write'
  await eventually("the API's address takes a write", () => second.kubectl(write))
  t.match(
    await second.keelsonOutput('status'),
    /first is down, so its pods[^]*box would cause a lasting outage: .*quorum/,
  )

  await box.keelson('reset', '--yes')
  t.equal(await box.shell(`find ${DIR} /etc/keelson || :`), '')
  const advice = /no answer from box, first[^]*keelson recover/
  await Promise.all([
    t.resolveMatch(second.keelsonOutput('doctor'), advice),
    t.rejects(second.keelson('machine', 'list'), advice),
    t.rejects(second.keelson('recover'), /systemctl stop keelson/),
  ])
  await systemctl(second, 'stop')
  t.match(await second.keelson('recover', DIR), 'nothing was changed')
  t.match(await second.keelson('recover', '--apply'), 'this member is now the only one')
  await systemctl(second, 'start')
  const read = () => second.kubectl('get namespace/shop -o=jsonpath={.metadata.annotations.last}')
  await eventually('the last write is there', async () => (await read()) === 'write')

  t.equal(
    await box.keelson(...(await joinLine(second)), '--vote-only'),
    "the member box votes in the store's quorum",
  )
  await second.keelson('machine', 'remove', 'first', '--force', '--yes')
  await eventually('it shuts the removed machine out', () =>
    box.shell(`grep first ${DIR}/removed-*`),
  )
  await second.keelson('machine', 'remove', 'box')
  t.match(await second.keelson('machine', 'list'), /^worker.*member.*$/)
}
