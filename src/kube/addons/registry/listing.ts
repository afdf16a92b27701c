import { isRepositoryPath } from '../../api/objects/image-reference.ts'
import { repositoryOf, shortName, tagOf } from '../images/names.ts'
import type { ImageStore } from '../images/image-store.ts'
import { sendJson, type RegistryHttpExchange } from './exchange.ts'
import { RegistryError } from './registry-error.ts'
import type { ParsedRegistryRequestPath } from './route.ts'

/** Lists the stored tags of a repository. */
export async function listTags(
  store: ImageStore,
  route: ParsedRegistryRequestPath,
  exchange: RegistryHttpExchange,
): Promise<void> {
  const images = await store.imagesIn(route.repository)
  if (images.length === 0) {
    throw new RegistryError('NAME_UNKNOWN', `${route.repository} is not in this registry`)
  }
  const tags = images.flatMap(({ name }) => tagOf(name) ?? [])
  sendJson(exchange.response, 200, { name: route.path, tags: page(tags, exchange) })
}

/** Lists the repositories, by the paths under which they can be pulled. */
export async function listRepositories(
  store: ImageStore,
  exchange: RegistryHttpExchange,
): Promise<void> {
  const paths = (await store.records.list()).map(({ name }) => shortName(repositoryOf(name)))
  const repositories = page([...new Set(paths)].filter(isRepositoryPath), exchange)
  sendJson(exchange.response, 200, { repositories })
}

/** Applies `n` and `last`, and sets the link to the next page. */
function page(
  names: readonly string[],
  { url, response }: RegistryHttpExchange,
): readonly string[] {
  const count = url.searchParams.get('n')
  if (count !== null && !/^\d+$/.test(count)) {
    throw new RegistryError('UNSUPPORTED', 'n must be a number', 400)
  }
  const last = url.searchParams.get('last') ?? ''
  const rest = names.filter((name) => name > last).sort()
  const shown = count === null ? rest : rest.slice(0, Number(count))
  const end = shown.at(-1)
  if (end !== undefined && shown.length < rest.length) {
    const query = new URLSearchParams(url.searchParams)
    query.set('last', end)
    response.setHeader('link', `<${url.pathname}?${query.toString()}>; rel="next"`)
  }
  return shown
}
