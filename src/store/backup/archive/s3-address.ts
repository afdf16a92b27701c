import { ArchiveError, type BackupEnvironmentVariables } from './place.ts'

/** A prefix in a bucket, and the server that has it. */
export interface S3Address {
  readonly bucket: string
  /** Empty, or ends with a slash. */
  readonly prefix: string
  readonly region: string
  /** The bucket's HTTP URL, without a final slash. */
  readonly bucketUrl: string
}

/** Resolves `s3://BUCKET/PREFIX`. Empty settings come from AWS' variables. Throws `badLocation`. */
export function s3Address(
  url: string,
  givenEndpoint: string,
  givenRegion: string,
  env: BackupEnvironmentVariables,
): S3Address {
  const [bucket = '', ...path] = url.slice('s3://'.length).split('/')
  // These messages do not quote the input, into which a user may have put a secret.
  if (!/^[a-z0-9][\w.-]{2,254}$/i.test(bucket)) {
    throw badLocation('an S3 URL is s3://BUCKET/PREFIX, with only the name of a bucket as its host')
  }
  if (path.some((part) => part === '.' || part === '..')) {
    throw badLocation('the prefix of an S3 URL cannot have the parts . and ..')
  }
  const prefix = path.flatMap((part) => (part === '' ? [] : `${part}/`)).join('')
  const region = givenRegion || env['AWS_REGION'] || env['AWS_DEFAULT_REGION'] || 'us-east-1'
  if (!/^[\w-]+$/.test(region)) throw badLocation('an S3 region is a name such as eu-west-1')
  const endpoint = givenEndpoint || env['AWS_ENDPOINT_URL_S3'] || env['AWS_ENDPOINT_URL']
  const bucketUrl = endpoint ? `${checked(endpoint)}/${bucket}` : amazonUrl(bucket, region)
  return { bucket, prefix, region, bucketUrl }
}

function amazonUrl(bucket: string, region: string): string {
  const host = `s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`
  // Amazon's wildcard certificate covers only names of one DNS label.
  return /^[a-z0-9-]+$/.test(bucket) ? `https://${bucket}.${host}` : `https://${host}/${bucket}`
}

function checked(endpoint: string): string {
  if (!/^https?:\/\/[^@?#]+$/.test(endpoint) || !URL.canParse(endpoint)) {
    throw badLocation('an S3 endpoint is a URL such as https://s3.example.com, without credentials')
  }
  return endpoint.replace(/\/+$/, '')
}

function badLocation(text: string): ArchiveError {
  return new ArchiveError('badLocation', text)
}
