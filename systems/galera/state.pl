#!/usr/bin/perl
# SPDX-License-Identifier: Apache-2.0
# wsrep_sst_ordeal: a node that comes back asks the others for what it missed.
# Galera starts this on both sides, and sends the missed transactions itself;
# only the position is handed over here.  A node without any data is not served:
# each one begins with some (start.sh).
use strict;
use warnings;
use IO::Socket::INET;

my %word = (bypass => 0);
while (defined(my $name = shift @ARGV)) {
    $name =~ s/^--//;
    $word{$name} = $name eq 'bypass' ? 1 : shift @ARGV;
}
$| = 1;
if ($word{role} eq 'joiner') {
    my ($address) = split /:/, $word{address};
    my $door = IO::Socket::INET->new(
        LocalPort => 4444, Listen => 1, ReuseAddr => 1) or die "port 4444: $!\n";
    print "ready $address:4444\n";
    my $donor = $door->accept() or die "accept: $!\n";
    print scalar <$donor>;
} else {
    die "a node without data cannot join\n" unless $word{bypass};
    my ($address) = split m{/}, $word{address};
    my $joiner = IO::Socket::INET->new($address) or die "$address: $!\n";
    print $joiner "$word{gtid}\n";
    print "done $word{gtid}\n";
}
