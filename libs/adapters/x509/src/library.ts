// Before @peculiar/x509, whose dependency injection wants it there.
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';

// It takes 5 MB, and most processes sign nothing. So import this file on demand, except for its types.
export { x509 };
