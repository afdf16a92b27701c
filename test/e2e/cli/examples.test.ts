import { CommanderError, type Command } from 'commander'
import t from 'tap'
import { helpText } from '../../../src/store/ctl/args/help.ts'
import { parse } from '../../../src/store/ctl/args/parse.ts'
import type { CtlCommand } from '../../../src/store/ctl/command.ts'
import { PROGRAM } from '../../../src/store/ctl/program.ts'
import { fullName, withExamples } from '../../../src/cli/examples-help.ts'
import { EXAMPLES } from '../../../src/cli/examples.ts'
import { parseServerFlags } from '../../../src/cli/flags/parse-server-flags.ts'
import { buildProgram } from '../../../src/cli/program.ts'
import { runChaosProgram } from '../../../src/verify/chaos/index.ts'
import { runSim } from '../../../src/verify/sim/program.ts'

const PARSED = new CommanderError(0, 'parsed', 'the arguments are valid')
const OWN_PARSERS = ['server', 'ctl', 'sim', 'chaos']
const shown = new Set<string>()

/** The arguments of each example in a help text, as a shell would pass them. */
function examplesIn(help: string, name: string): string[][] {
  const [, section = ''] = help.split('\nExamples:\n')
  t.notMatch(section, /^ .{80}/m, `the examples of ${name} fit a terminal`)
  const lines = section.replaceAll(/\\\n +/g, '').match(/(?<=^ {2}keelson ).*/gm) ?? []
  t.ok(lines.length > 0, `${name} has an example`)
  for (const line of lines) shown.add(line)
  return lines.map((line) => line.replace(/ > .*/, '').replace('$HASH', '0'.repeat(64)).split(' '))
}

/** Those of a command and of its subcommands. */
function examplesOf(command: Command): string[][] {
  let help = ''
  command.configureOutput({ writeOut: (part) => (help += part) }).outputHelp()
  return [...examplesIn(help, fullName(command)), ...command.commands.flatMap(examplesOf)]
}

function withoutActing(program: Command): Command {
  return program.hook('preAction', () => {
    throw PARSED
  })
}

function checkCtl(path: readonly CtlCommand[], command: CtlCommand): void {
  for (const args of examplesIn(helpText([...path, command]), command.name)) {
    const parsed = parse(PROGRAM, args[0] === 'ctl' ? args.slice(1) : args)
    t.ok(parsed.path.includes(command) && parsed.path.at(-1)?.run, args.join(' '))
  }
  for (const child of command.children) if (!child.hidden) checkCtl([...path, command], child)
}

const own = withExamples(buildProgram()).commands.filter((one) => !OWN_PARSERS.includes(one.name()))
for (const args of own.flatMap(examplesOf)) {
  // Keelson passes these on without parsing them.
  if (args[0] === 'kubectl') continue
  t.throws(
    () => withoutActing(buildProgram()).parse(args, { from: 'user' }),
    PARSED,
    args.join(' '),
  )
  if (args[0] === 'move' && args[1] === 'check')
    t.match(await parseServerFlags(args.slice(2), {}), { type: 'run' })
}

checkCtl([], PROGRAM)

const server = await parseServerFlags(['--help'], {})
for (const args of examplesIn(server.type === 'help' ? server.text : '', 'server')) {
  t.match(await parseServerFlags(args.slice(1), {}), { type: 'run' }, args.join(' '))
}

for (const run of [runSim, runChaosProgram]) {
  const examples: string[][] = []
  await run([], (program) => {
    examples.push(...examplesOf(withExamples(program)))
    throw PARSED
  })
  for (const args of examples) {
    const status = await run(args.slice(1), (program) => withoutActing(program.action(() => {})))
    t.equal(status, 0, args.join(' '))
  }
}

t.same(
  EXAMPLES.filter(([args]) => !shown.has(args)),
  [],
  'every example is in some help',
)
