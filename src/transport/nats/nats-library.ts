// Import this file with `import()`, never the package. A bundler gives the chunk of a CommonJS package
// only a default export, which some loaders, such as tsx, replace with its contents.
export {
  connect,
  credsAuthenticator,
  headers,
  jwtAuthenticator,
  nkeyAuthenticator,
  TimeoutError,
  tokenAuthenticator,
  usernamePasswordAuthenticator,
} from '@nats-io/transport-node';
