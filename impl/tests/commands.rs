//! What the command `leasehold` does and says.

mod bench;
mod data_files;
mod demo;
mod doctor;
mod limits;
mod members;
mod options;
mod plans;
mod private_files;
mod supervisors;
mod verdict;
