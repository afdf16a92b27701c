/**
 * kube/pki: the CAs of the Kubernetes API and of the mesh, and the certificates that they sign.
 *
 * The X.509 library loads slowly, so its users import the file that they need. Nothing here decides
 * who gets a certificate, and no private key reaches a log or an error.
 */
export type { ApiCertificateSubject } from './api-certificate-authority.ts'
