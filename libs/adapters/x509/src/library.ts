// Must be imported before @peculiar/x509, whose dependency injection needs it.
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';

// The library takes 5 MB, and most processes sign nothing. So import this file on demand, except for its types.
export { x509 };
