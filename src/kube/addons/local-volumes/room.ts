/** With two digits, so that a message does not change with each write to the disk. */
export function megabytes(bytes: number): string {
  return `${Number((bytes / 1e6).toPrecision(2))} MB`
}
