//! Registrations of brokers and controllers. `UnregisterBroker` and `UnregisterController` (KIP-1312, from 4.4 on)
//! remove one, `ControllerRegistration` writes the one of a controller.

use kafka_protocol::messages::controller_registration_request::{Feature, Listener};
use kafka_protocol::messages::{
    ControllerRegistrationRequest, ControllerRegistrationResponse, UnregisterBrokerRequest, UnregisterBrokerResponse,
    UnregisterControllerRequest, UnregisterControllerResponse,
};

use super::{text, verdict};
use crate::client::call::{Api, Refusal, Repeat};
use crate::errors::ProtocolFault;
use crate::views::ControllerRegistration;

/// Kafka's number for TLS (`SecurityProtocol.SSL`).
const SSL: i16 = 1;

pub(crate) struct UnregisterBroker {
    pub broker_id: i32,
}

pub(crate) struct UnregisterController {
    pub controller_id: i32,
}

pub(crate) struct RegisterController {
    pub registration: ControllerRegistration,
}

impl Api for UnregisterBroker {
    const NAME: &'static str = "UnregisterBroker";
    const REPEAT: Repeat = Repeat::IfNotDone;
    const NEWEST: i16 = 0;
    type Request = UnregisterBrokerRequest;
    type Output = ();

    fn request(&self, _version: i16) -> Result<UnregisterBrokerRequest, ProtocolFault> {
        Ok(UnregisterBrokerRequest::default().with_broker_id(self.broker_id.into()))
    }

    fn read(&self, response: UnregisterBrokerResponse) -> Result<(), Refusal> {
        Ok(verdict(response.error_code, response.error_message.as_ref())?)
    }
}

impl Api for UnregisterController {
    const NAME: &'static str = "UnregisterController";
    const REPEAT: Repeat = Repeat::IfNotDone;
    const NEWEST: i16 = 0;
    type Request = UnregisterControllerRequest;
    type Output = ();

    fn request(&self, _version: i16) -> Result<UnregisterControllerRequest, ProtocolFault> {
        Ok(UnregisterControllerRequest::default().with_controller_id(self.controller_id))
    }

    fn read(&self, response: UnregisterControllerResponse) -> Result<(), Refusal> {
        Ok(verdict(response.error_code, response.error_message.as_ref())?)
    }
}

impl Api for RegisterController {
    const NAME: &'static str = "ControllerRegistration";
    const REPEAT: Repeat = Repeat::Safe;
    const NEWEST: i16 = 0;
    type Request = ControllerRegistrationRequest;
    type Output = ();

    fn request(&self, _version: i16) -> Result<ControllerRegistrationRequest, ProtocolFault> {
        let listeners = self.registration.listeners.iter().map(|listener| {
            Listener::default()
                .with_name(text(&listener.name))
                .with_host(text(&listener.host))
                .with_port(listener.port)
                .with_security_protocol(SSL)
        });
        let features = self.registration.features.iter().map(|(name, levels)| {
            Feature::default()
                .with_name(text(name))
                .with_min_supported_version(levels.min)
                .with_max_supported_version(levels.max)
        });

        Ok(ControllerRegistrationRequest::default()
            .with_controller_id(self.registration.id)
            .with_listeners(listeners.collect())
            .with_features(features.collect()))
    }

    fn read(&self, response: ControllerRegistrationResponse) -> Result<(), Refusal> {
        Ok(verdict(response.error_code, response.error_message.as_ref())?)
    }
}
