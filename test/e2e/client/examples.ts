// The programs of examples/store, as a user runs them, each under a killed leader.
import type { Test } from 'tap'
import { freePorts } from '../../../src/os/index.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { startStore } from '../../harness/store/test-store.ts'
import { until } from '../../harness/until.ts'
import { clientOf } from './stores.ts'

/** The path of an example, by its name. */
export type ExamplePath = (name: string) => string

function lastLine(program: Program): string {
  if (program.ending !== undefined) throw new Error(`an example has ended: ${program.stderr}`)
  return program.stdout.trimEnd().split('\n').at(-1) ?? ''
}

function prints(program: Program, line: string): Promise<unknown> {
  return until(
    () => `the last line is "${line}": ${program.stdout}`,
    () => lastLine(program) === line,
  )
}

async function endsCleanly(t: Test, program: Program): Promise<void> {
  t.match({ ...(await program.end('SIGINT')), stderr: program.stderr }, { code: 0, stderr: /^$/ })
}

/** Checks `config` and `discovery`. */
export async function checkClientExamples(t: Test, pathOf: ExamplePath): Promise<void> {
  const store = await startStore(t, 3)
  const leader = await store.leader()
  const endpoints = store.processes.members.map(({ url }) => url)
  const client = clientOf(t, { endpoints: endpoints.toSpliced(leader, 1) })
  const start = (name: string, ...args: string[]): Program =>
    startProgram(t, process.execPath, [pathOf(name), ...args, ...endpoints])
  const set = (value: string) =>
    until('a put succeeds', () => client.put('config/shop/checkout', value).catch(() => false))

  await set('{"isOpen":true,"itemsMax":20}')
  const config = start('config')
  const ada = start('discovery', 'ada')
  const bob = start('discovery', 'bob')
  await prints(config, 'checkout: { isOpen: true, itemsMax: 20 }')
  await prints(ada, 'answers from: ada, bob')

  await store.member(leader).end('SIGKILL')
  await set('{"isOpen":false,"itemsMax":20}')
  await prints(config, 'checkout: { isOpen: false, itemsMax: 20 }')
  await set('{"isOpen":"yes","itemsMax":5}')
  await config.says(
    'the value of "config/shop/checkout" is not valid: isOpen must be true or false',
  )
  await prints(config, 'checkout: { isOpen: false, itemsMax: 20 }')
  await endsCleanly(t, config)

  const eve = start('discovery', 'eve')
  for (const each of [ada, bob, eve]) await prints(each, 'answers from: ada, bob, eve')
  await bob.end('SIGKILL')
  await prints(ada, 'answers from: ada, eve')
  await endsCleanly(t, eve)
  t.equal((await client.getPrefix('services/')).count, 1, 'an endpoint leaves with its program')
  await prints(ada, 'answers from: ada')
}

/** Checks `embedded`. */
export async function checkEmbeddedExample(t: Test, pathOf: ExamplePath): Promise<void> {
  const cwd = temporaryDir(t)
  const ports = (await freePorts(3)).map(String)
  const start = (name: string): Program =>
    startProgram(t, process.execPath, [pathOf('embedded'), name, ...ports], { cwd })
  const roundsOf = ({ stdout }: Program): number[] =>
    Array.from(stdout.matchAll(/finished round (\d+)/g), ([, round]) => Number(round))
  const copies = new Map(['a', 'b', 'c'].map((name) => [name, start(name)]))
  for (const copy of copies.values()) await copy.says('campaigns')

  // Two deaths in turn, so that the copy that has returned is needed for a majority.
  let lastRound = 0
  for (let death = 1; death <= 2; death++) {
    const [name, leader] = await until('a copy leads and works', () =>
      [...copies].find(([, copy]) => lastLine(copy) && roundsOf(copy).some((n) => n > lastRound)),
    )
    await leader.end('SIGKILL')
    const rounds = roundsOf(leader)
    t.notOk(rounds.includes(lastRound), `${name} goes on from round ${lastRound}`)
    lastRound = Math.max(...rounds)
    copies.set(name, start(name))
    await copies.get(name)?.says('campaigns')
  }
  const leader = await until('a third leader works', () =>
    copies.values().find((copy) => roundsOf(copy).some((round) => round > lastRound)),
  )
  t.notOk(roundsOf(leader).includes(lastRound), 'no round is done twice')
  await endsCleanly(t, leader)
}
