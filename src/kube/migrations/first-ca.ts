import 'reflect-metadata'
import { randomUUID } from 'node:crypto'
import { rename } from 'node:fs/promises'
import { dirname } from 'node:path'
import { SubjectKeyIdentifierExtension, type X509Certificate } from '@peculiar/x509'
import { createFile, syncFolder } from '../../os/index.ts'

/**
 * Whether this is a CA certificate from Keelson 0.1.0, which had no key identifier and no key
 * usage. Its replacement has the same name and key, so certificates verify against both, and old
 * kubeconfigs keep working. A CA that the operator supplied is never replaced.
 */
export function lacksStrictExtensions(certificate: X509Certificate, name: string): boolean {
  const isOurs = certificate.subject === `CN=${name}` && certificate.issuer === certificate.subject
  return isOurs && certificate.getExtension(SubjectKeyIdentifierExtension) === null
}

/** In a read-only directory, such as a mounted secret, the new certificate stays in memory. */
export async function replaceIfWritable(file: string, bytes: Uint8Array): Promise<void> {
  // Members that share the directory do this at the same time, so each needs its own name.
  const temporary = `${file}.${randomUUID()}`
  try {
    await createFile(temporary, bytes)
  } catch (error) {
    if (['EROFS', 'EACCES', 'EPERM'].includes((error as NodeJS.ErrnoException).code ?? '')) return
    throw error
  }
  await rename(temporary, file)
  await syncFolder(dirname(file))
}
