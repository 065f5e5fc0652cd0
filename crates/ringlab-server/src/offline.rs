//! Reads the data of stopped nodes, without a server.
