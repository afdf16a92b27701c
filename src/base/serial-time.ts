// A certificate is backdated and counts whole seconds, so its serial number holds its issue time.

/** A serial number in hexadecimal. The first byte keeps the DER integer positive and minimal. */
export function timedSerial(now: number, random: Uint8Array): string {
  const time = Math.floor(now).toString(16).padStart(12, '0')
  return `02${time}${Buffer.from(random).toString('hex', 0, 12)}`
}

/** The Unix milliseconds in a {@link timedSerial}. Undefined for any other serial number. */
export function timeOfSerial(serial: string): number | undefined {
  const [, time] = /^02([\da-f]{12})[\da-f]{24}$/i.exec(serial) ?? []
  return time === undefined ? undefined : Number.parseInt(time, 16)
}
