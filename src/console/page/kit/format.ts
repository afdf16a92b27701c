const BYTE_UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB']
/** Each unit with its seconds. It is used from two of them on. */
const TIME_UNITS = [
  ['d', 86_400],
  ['h', 3600],
  ['m', 60],
] as const

/** `12,345`. */
export function countText(count: number): string {
  return count.toLocaleString('en-US')
}

/** `1 pod`, `2 pods`. */
export function plural(count: number, noun: string): string {
  return `${countText(count)} ${noun}${count === 1 ? '' : 's'}`
}

/** `512 B`, `1.5 MiB`. */
export function bytesText(bytes: number): string {
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), BYTE_UNITS.length - 1)
  const amount = bytes / 1024 ** power
  return `${Number(amount.toFixed(amount < 10 ? 1 : 0))} ${BYTE_UNITS[power] ?? ''}`
}

/** `90s`, `5m`, `3d`. */
export function durationText(milliseconds: number): string {
  const seconds = Math.max(0, milliseconds / 1000)
  const [unit, size] = TIME_UNITS.find(([, each]) => seconds >= 2 * each) ?? ['s', 1]
  return `${Math.floor(seconds / size)}${unit}`
}
