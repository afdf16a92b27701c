/** A Buffer view of the bytes, which grpc-js requires. Nothing is copied. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes)
    ? bytes
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
}

/** Messages pass the library undecoded. */
export function sameBytes(bytes: Buffer): Buffer {
  return bytes
}
