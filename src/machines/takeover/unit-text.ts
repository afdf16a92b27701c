// Reads what a systemd unit runs. Pure.

/** A word with its quotes and escapes, as systemd and a shell both read the usual ones. */
const WORD = /(?:[^\s"'\\]|\\.|"(?:[^"\\]|\\.)*"|'[^']*')+/g
const PART = /\\(.)|"((?:[^"\\]|\\.)*)"|'([^']*)'/g

export type SystemdUnitEnvironment = Readonly<Record<string, string>>

/** The command line and the variables of a service. */
export interface SystemdUnitCommandLine {
  readonly words: readonly string[]
  readonly env: SystemdUnitEnvironment
}

/**
 * `text` is that of `systemctl cat`, so it includes the drop-ins. `read` returns the text of an
 * environment file, or nothing if that is missing.
 */
export function serviceLineOf(
  unit: string,
  text: string,
  read: (file: string) => string,
): SystemdUnitCommandLine {
  const lines = text.replaceAll(/\\\n/g, ' ').split('\n')
  // An empty value resets the list.
  const valuesOf = (key: string): readonly string[] => {
    const all = lines.flatMap((line) => new RegExp(`^\\s*${key}\\s*=(.*)`).exec(line)?.[1] ?? [])
    return all.slice(all.findLastIndex((one) => one.trim() === '') + 1).map((one) => one.trim())
  }
  const files = valuesOf('EnvironmentFile').map((file) => {
    return file.replace(/^-/, '').replaceAll('%N', unit.replace(/\.service$/, ''))
  })
  const env = Object.fromEntries([
    ...valuesOf('Environment').flatMap(wordsOf).flatMap(pairOf),
    ...files.flatMap((file) => variablesIn(read(file))),
  ])
  const words = wordsOf(valuesOf('ExecStart').at(-1) ?? '').flatMap((word) => {
    if (/^\$\w+$/.test(word)) return wordsOf(env[word.slice(1)] ?? '')
    return word.replaceAll(/\$\{(\w+)\}/g, (_, name: string) => env[name] ?? '')
  })
  return { words, env }
}

/** The assignments of an environment file. */
function variablesIn(text: string): readonly (readonly [string, string])[] {
  return text
    .split('\n')
    .flatMap((line) => pairOf(line.trim()))
    .map(([name, value]) => [name, wordsOf(value).join(' ')])
}

export function wordsOf(text: string): readonly string[] {
  return (text.match(WORD) ?? []).map((word) => {
    return word.replaceAll(PART, (_, escaped?: string, double?: string, single?: string) => {
      return escaped ?? double?.replaceAll(/\\(.)/g, '$1') ?? single ?? ''
    })
  })
}

function pairOf(text: string): (readonly [string, string])[] {
  const [, name, value = ''] = /^(\w+)=(.*)$/s.exec(text) ?? []
  return name === undefined ? [] : [[name, value]]
}
