/** Common name of the certificate that the API server presents to aggregated servers. */
export const FRONT_PROXY = 'front-proxy-client'

/** Headers in which a trusted front proxy passes on the identity of the user. */
export const REMOTE = {
  user: 'X-Remote-User',
  uid: 'X-Remote-Uid',
  group: 'X-Remote-Group',
  extra: 'X-Remote-Extra-',
}
