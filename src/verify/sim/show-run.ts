/** Prints a line to stdout. */
export function print(text: string): void {
  process.stdout.write(`${text}\n`)
}

/** Prints a value as JSON, with Maps as objects. */
export function printJson(value: unknown): void {
  print(JSON.stringify(value, (_key, one: unknown) => plain(one)))
}

function plain(value: unknown): unknown {
  return value instanceof Map ? Object.fromEntries<unknown>(value) : value
}

/** Formats counts by kind on one line. */
export function showCounts(counts: ReadonlyMap<string, number>): string {
  const sorted = [...counts].toSorted(([a], [b]) => (a < b ? -1 : 1))
  return sorted.map(([kind, count]) => `${kind} ${count}`).join(', ')
}

/** Shows a self-overwriting progress line if stderr is a terminal. */
export function showProgress(line: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\u001b[K${line}`)
}
