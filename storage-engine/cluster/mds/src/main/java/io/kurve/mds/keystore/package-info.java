/** The master keys in a folder and in Vault: the adapter of the port {@code MasterKeyStore}. */
@NullMarked
package io.kurve.mds.keystore;

import org.jspecify.annotations.NullMarked;
