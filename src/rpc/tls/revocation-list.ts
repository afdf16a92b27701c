import 'reflect-metadata'
import { X509Crl } from '@peculiar/x509'
import { errorText } from '../../base/index.ts'
import { FileBackedValue } from './file-backed-value.ts'

/** A list of revoked certificates, PEM or DER; `onChange` is as for {@link FileBackedValue}. */
export function openRevocationList(
  file: string,
  onChange: (failure?: unknown) => void,
): FileBackedValue<X509Crl> {
  return new FileBackedValue(
    [file],
    ([bytes]) => readList(file, bytes ?? Buffer.alloc(0)),
    onChange,
  )
}

function readList(file: string, bytes: Buffer): X509Crl {
  const list = parse(file, bytes)
  // The library would take such a list for an empty one.
  if (list.nextUpdate === undefined) {
    throw new Error('the list of revoked certificates lacks the time of its next update (RFC 5280)')
  }
  return list
}

/** Adds the file name, which the library's errors lack. */
function parse(file: string, bytes: Buffer): X509Crl {
  const isText = bytes.subarray(0, 5).toString('latin1') === '-----'
  try {
    return new X509Crl(isText ? bytes.toString('latin1') : new Uint8Array(bytes))
  } catch (cause) {
    throw new Error(`${file} is not a valid CRL: ${errorText(cause)}`, { cause })
  }
}
