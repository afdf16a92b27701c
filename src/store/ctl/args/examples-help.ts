/** The arguments of `keelson`, and what they do. */
export type HelpExample = readonly [args: string, purpose: string]

/** Leaves room for the backslash that continues a line, in a terminal of 80 columns. */
const WIDTH = 78

/** The examples of a command such as `keelson volume` and of its subcommands, or no text. */
export function examplesHelp(examples: readonly HelpExample[], name: string): string {
  const words = name.replace(/^keelson /, '')
  const shown = examples
    .filter(([args]) => `${args} `.startsWith(`${words} `))
    .map(([args, purpose]) => `  # ${purpose}\n${wrapped(`  keelson ${args}`)}`)
  return shown.length === 0 ? '' : `\nExamples:\n${shown.join('\n\n')}`
}

/** Breaks a long shell command before a flag. */
function wrapped(line: string): string {
  const at = line.lastIndexOf(' --', WIDTH)
  if (line.length <= WIDTH || at <= line.search(/\S/)) return line
  return `${line.slice(0, at)} \\\n${wrapped(`   ${line.slice(at)}`)}`
}
