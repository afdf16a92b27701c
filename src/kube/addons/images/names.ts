import {
  DEFAULT_REGISTRY,
  formatImageReference,
  parseImageReference,
} from '../../api/objects/image-reference.ts'
import { ImageError } from './image-error.ts'

/** The name under which an image is stored: `HOST/PATH:TAG`, or else `HOST/PATH@DIGEST`. */
export function storedName(text: string): string {
  const reference = parseImageReference(text)
  if (reference === undefined) {
    throw new ImageError('name', `${JSON.stringify(text)} is not an image name, such as app:1.0`)
  }
  const { host, path, tag, digest } = reference
  if (tag === undefined && digest !== undefined) return formatImageReference(reference)
  return formatImageReference({ host, path, tag: tag ?? 'latest' })
}

/** Joins a repository and a tag or digest. */
export function nameIn(repository: string, reference: string): string {
  return `${repository}${reference.includes(':') ? '@' : ':'}${reference}`
}

/** The `HOST/PATH` of a stored name. */
export function repositoryOf(name: string): string {
  return name.slice(0, name.includes('@') ? name.indexOf('@') : name.lastIndexOf(':'))
}

/** The tag of a stored name. */
export function tagOf(name: string): string | undefined {
  return name.includes('@') ? undefined : name.slice(name.lastIndexOf(':') + 1)
}

/** A name without the defaults of Docker Hub, where they can be left out. */
export function shortName(name: string): string {
  const forms = [`${DEFAULT_REGISTRY}/library/`, `${DEFAULT_REGISTRY}/`]
    .filter((prefix) => name.startsWith(prefix))
    .map((prefix) => name.slice(prefix.length))
  const isSame = (form: string): boolean => {
    const reference = parseImageReference(form)
    return reference !== undefined && formatImageReference(reference) === name
  }
  return forms.find(isSame) ?? name
}
